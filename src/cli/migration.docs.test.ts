/** Every command of the pages for users of other systems does what it says. */
import { testPages } from '../testing/docs/page-tests.ts'
import { projectRoot } from './project-root.ts'

await testPages(projectRoot(), 'migration')
