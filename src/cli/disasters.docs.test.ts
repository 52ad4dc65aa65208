/** Tests that run every command in the disaster recovery guide. */
import { testPages } from '../testing/docs/page-tests.ts'
import { extendedTest as test } from '../testing/extended.ts'
import { projectRoot } from '../testing/project-root.ts'

await testPages(projectRoot(), 'disasters', test)
