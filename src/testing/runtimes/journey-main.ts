/** Entry point that runs journey.ts in Node.js, Deno or Bun. Its argument is the plan, and it must exit by itself. */
import process from 'node:process'
import { journeys } from './journey.ts'

console.log(`rounds ${await journeys(JSON.parse(process.argv[2] ?? ''))}`)
