/**
 * The `prepare` hook. npm runs it after `npm ci` and `npm install` in a checkout, and in its clone during an
 * installation from git, where nothing else would build Kvorum. Without the development dependencies there is no
 * compiler, so a checkout that omits them must be built later.
 */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { canBuild, ensureBuilt, ROOT, say } from './prepare.mjs'

if (canBuild()) ensureBuilt()
else if (!existsSync(join(ROOT, 'dist', 'program', 'main.js'))) tellWhatToDo()

function tellWhatToDo() {
  if (process.env.npm_config_global !== 'true') {
    say('not built, because the development dependencies were omitted. To build, run: npm run build')
    return
  }
  // A global install from git has no dependencies here, and npm would link to a clone that it then deletes.
  say(
    'a global install requires a built package. In a checkout, run npm pack, then npm install -g ./kvorum-*.tgz',
  )
  process.exitCode = 1
}
