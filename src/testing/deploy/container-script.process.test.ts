/** Tests of which containers scripts/cluster.sh --docker and deploy/kalamdb/cluster.sh act on, with a fake docker. */
import assert from 'node:assert/strict'
import { rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { runWithInput } from '../processes/executables.ts'
import { makeTemporaryFolder } from '../processes/temporary-folder.ts'
import { DEPLOY_DIRECTORY } from './prometheus.ts'

/** Lists the containers and volumes that the test specifies, and prints any other command it receives. */
const DOCKER = `#!/usr/bin/env bash
case "$*" in
  'ps -a --format {{.Names}}') printf '%b' "$CONTAINERS" ;;
  'volume ls --format {{.Name}}') printf '%b' "$VOLUMES" ;;
  *'/compose.yaml stop') printf '%s\\n' "$*" ;;
esac
`

describe('scripts/cluster.sh --docker', () => {
  let folder = ''
  before(async () => {
    folder = await makeTemporaryFolder('script')
    await writeFile(join(folder, 'docker'), DOCKER, { mode: 0o755 })
  })
  after(() => rm(folder, { recursive: true }))

  /** The output of `stop` when these containers and volumes exist. */
  async function stop(script: string, containers: string, volumes: string): Promise<string> {
    const settings = [`PATH=${folder}:${process.env.PATH}`, `CONTAINERS=${containers}`, `VOLUMES=${volumes}`]
    const { status, output } = await runWithInput(
      'env',
      [...settings, 'bash', ...script.split(' '), 'stop'],
      '',
    )
    assert.equal(status, 0, output)
    return output
  }

  const own = `${join(DEPLOY_DIRECTORY, '..', 'scripts', 'cluster.sh')} --docker`
  const kalamdb = /compose -f \S*\/deploy\/kalamdb\/compose\.yaml stop\n$/

  test('is for those of deploy/kalamdb', async () => {
    assert.match(await stop(own, '', ''), kalamdb)
    assert.match(await stop(own, 'my-simple-kv-node1\\n', 'simple-kv_node1-data-old\\n'), kalamdb)
  })

  test('goes on with those of deploy/docker where there are any, and says so', async () => {
    const docker = /^cluster\.sh: using deploy\/docker.*\n.*\/deploy\/docker\/compose\.yaml stop\n$/
    assert.match(await stop(own, 'other\\nsimple-kv-node2\\n', ''), docker)
    assert.match(await stop(own, '', 'simple-kv_node1-data\\n'), docker)
    assert.match(await stop(own, 'kalamdb-node1\\n', 'simple-kv_node1-data\\n'), kalamdb)
  })

  test('is for the others alone when it is called in their folder', async () => {
    const script = join(DEPLOY_DIRECTORY, 'kalamdb', 'cluster.sh')
    assert.match(await stop(script, 'simple-kv-node1\\n', ''), kalamdb)
  })
})
