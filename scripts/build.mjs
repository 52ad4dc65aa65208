/** `npm run build`: installs what is missing, checks the types, and brings dist/ up to date. */
import { checkTypes, ensureBuilt, ensureInstalled, say } from './prepare.mjs'

ensureInstalled()
checkTypes()
if (!ensureBuilt()) say('dist/ is up to date')
