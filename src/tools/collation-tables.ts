/**
 * `npm run tool -- collation-tables DIRECTORY`: generates src/sql/collation/tables/ again. DIRECTORY is `common` of
 * CLDR 48, which the npm package `cldr` 8.0.0 has in 3rdparty/cldr/. Normalization comes from the runtime, which must
 * have Unicode 17.0. Run `npm run format` afterwards. The result may gain tailorings, but no sort key may change.
 */

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { projectRoot } from '../testing/project-root.ts'
import { tableSources } from './collation/table-sources.ts'

const [, , common] = process.argv
if (common === undefined) throw new Error("name CLDR's directory `common`")
if (process.versions.unicode !== '17.0')
  throw new Error(`this Node.js has Unicode ${process.versions.unicode}, but the tables need 17.0`)
for (const [name, text] of Object.entries(tableSources(common)))
  writeFileSync(join(projectRoot(), 'src/sql/collation/tables', name), text)
