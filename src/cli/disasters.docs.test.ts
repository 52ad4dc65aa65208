/** Every command of the page of disasters does what it says. */
import { testPages } from '../testing/docs/page-tests.ts'
import { projectRoot } from './project-root.ts'

await testPages(projectRoot(), 'disasters')
