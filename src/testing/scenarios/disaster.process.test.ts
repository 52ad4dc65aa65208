/** The way back from disasters, one after the other. The long form: npm run faults -- disasters. */
import { test } from 'node:test'
import { disasters } from './disaster.ts'

test('a lost majority, mistaken removals, and a wanted moment between two backups', async () => {
  await disasters({ writers: 3, everySeconds: 5 })
})
