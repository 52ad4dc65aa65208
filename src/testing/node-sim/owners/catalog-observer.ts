/** Catalog observer: checks the order of catalog records in every replica, and that each is a restore point. */

import { isDeepStrictEqual } from 'node:util'
import type { KvEngine } from '../../../engine/engine.ts'
import type { ShardingView } from '../../../engine/shards/sharding.ts'
import { must } from '../../../lib/assert.ts'
import type { Node } from '../../../node/node.ts'
import { catalogOf } from '../../engine/sharded-engines.ts'
import { check } from '../violation.ts'

export class CatalogObserver {
  /** The highest catalog version that any replica has reached, by group. */
  readonly #versions: number[]
  /** The state of the meta group after each record. */
  readonly #records = new Map<number, { catalog: unknown; reports: ShardingView['reports'] }>()
  /** It is reported last, so that a run shows the harm to clients if there is any. */
  #disorder: string | null = null

  constructor(shards: number) {
    this.#versions = new Array(shards + 1).fill(0)
  }

  follow(node: Node, name: string, group: number): void {
    const engine = must(node.engines[group], 'engine')
    const { sharding } = engine
    let version = 0
    sharding.onChange(() => {
      if (sharding.version === version) return
      version = sharding.version
      const meta = node.engine.sharding.version
      // M10: only the state that a replica starts from may be ahead.
      if (version > meta && node.groups.get(group)?.replica != null)
        this.#disorder ??= `${name} went to catalog version ${version}, ahead of its meta replica at ${meta}`
      if (version > (this.#versions[group] ?? 0)) this.#checkRecord(engine, name)
    })
  }

  /** M9: `version` is one that the gateway had before the statement. */
  noteAnswer(text: string, version: number): void {
    if (Math.min(...this.#versions) < version)
      this.#disorder ??= `${text} saw catalog version ${version}, and answered with the groups at ${this.#versions}`
  }

  verify(): void {
    check(this.#disorder === null, () => `${this.#disorder}`)
  }

  /** M7, M13, M20: at each record, all groups have one catalog, and every outbox item is in one of them. */
  #checkRecord(engine: KvEngine, name: string): void {
    const { group, version, reports, outbox, isShard } = engine.sharding
    const catalog = catalogOf({ engine })
    check(this.#versions[group] === version - 1, () => `${name} skipped a record before ${version}`)
    this.#versions[group] = version
    if (!isShard) return void this.#records.set(version, { catalog, reports })
    const meta = this.#records.get(version)
    check(
      isDeepStrictEqual(meta?.catalog, catalog),
      () => `${name} has another catalog at version ${version}`,
    )
    const { delivered } = must(meta?.reports[group - 1], 'report')
    check(
      outbox.trimmed <= delivered && delivered <= outbox.last,
      () =>
        `Restore point ${version} has ${delivered} items of ${name}, whose outbox is ${JSON.stringify(outbox)}`,
    )
  }
}
