/** Runs a source file with the remaining arguments, after installing and building what is missing. */
import { ensureBuilt, ensureInstalled, run, withCompileCache } from './prepare.mjs'

ensureInstalled()
ensureBuilt()
process.exit(run(process.execPath, process.argv.slice(2), { env: withCompileCache() }))
