/** Test of recovery from several disasters in a row. npm run faults -- disasters runs the long version. */
import { extendedTest as test } from '../extended.ts'
import { disasters } from './disaster.ts'

test('a lost majority, mistaken removals, and a wanted moment between two backups', async () => {
  await disasters({ writers: 3, everySeconds: 5 })
})
