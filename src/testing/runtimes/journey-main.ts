/** journey.ts as a program of Node.js, Deno or Bun: its argument is the plan, and it must end by itself. */
import process from 'node:process'
import { journey } from './journey.ts'

console.log(`rounds ${await journey(JSON.parse(process.argv[2] ?? ''))}`)
