/**
 * The `prepare` hook. npm runs it after `npm ci` and `npm install` in a checkout, and in its clone during an
 * installation from git, where nothing else would build Kvorum. Without the development dependencies there is no
 * compiler, so a checkout that omits them must be built later.
 */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { canBuild, ensureBuilt, ROOT, say } from './prepare.mjs'

if (canBuild()) await ensureBuilt()
else if (!existsSync(join(ROOT, 'dist', 'program', 'main.js'))) tellWhatToDo()

function tellWhatToDo() {
  if (process.env.npm_config_global !== 'true') {
    say('not built: packages for development were left out. Build it: npm run build')
    return
  }
  // From git npm comes here without the packages, and would leave a link to a clone that it deletes.
  say('npm installs globally only what is built. In a checkout: npm pack, then npm install -g ./kvorum-*.tgz')
  process.exitCode = 1
}
