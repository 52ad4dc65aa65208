/** Checks before resharding (M22): the numbers of shards that a backup allows, and what shards refuse of its schema. */

import { codedError } from '../../lib/coded-error.ts'
import { limits } from '../../protocol/limits.ts'
import { SHARDS_MAX } from '../../protocol/shards.ts'
import {
  type Definitions,
  isOwned,
  isTriggerEnabled,
  liveColumns,
  type TableDefinition,
  triggersOf,
} from '../../sql/schema/definition.ts'
import type { RoutineDefinition, ViewDefinition } from '../../sql/schema/objects.ts'
import { routineOf } from '../../sql/schema/routines.ts'

/** Null if a cluster with this schema can have `count` shards. */
export function reshardRefusal(definitions: Definitions, count: number): Error | null {
  const old = definitions.copies - 1
  const refusal = (why: string): Error =>
    codedError('SHARD_COUNT', `Cannot restore to ${count} shards: ${why}`)
  if (old > 0 && count % old !== 0)
    return refusal(`the backup has ${old}, and the number must be a multiple of that, up to ${SHARDS_MAX}`)
  const bytes = definitions.bytes / definitions.copies
  const most = Math.floor(limits.sqlSchemaBytes / bytes) - 1
  if (count <= most) return null
  const limit = `every group needs a copy within a total of ${limits.sqlSchemaBytes} bytes`
  return refusal(`the schema has ${bytes} bytes, and ${limit}. That allows ${Math.max(0, most)} shards`)
}

type StoredCode = RoutineDefinition | ViewDefinition

/** The words of a text: quoted names, and others. */
const WORDS = /"((?:[^"]|"")+)"|[\p{L}_][\p{L}\p{N}_$]*/gu

/** What code may use, also through the routines and views that it names. */
interface CodeUses {
  sharded?: string
  /** Something that is in the meta group. */
  shared?: string
}

/**
 * What works without shards and may fail with them. Bodies are bound only when they run, so this goes by the words in
 * them. It may warn needlessly, and it misses names that a routine computes.
 */
export function shardWarnings(definitions: Definitions): string[] {
  if (definitions.copies > 1 || !definitions.tables.some(isOwned)) return []
  const code = definitions.objects.filter((object) => object.kind === 'routine' || object.kind === 'view')
  const uses = usesOf(definitions, code)
  const triggers = definitions.tables.flatMap((table) =>
    triggersOf(table).flatMap((trigger) => {
      const routine = isTriggerEnabled(trigger) ? routineOf(definitions, trigger.routine) : null
      const other = routine === null ? undefined : uses.get(routine)?.[isOwned(table) ? 'shared' : 'sharded']
      const what = `trigger '${trigger.name}' of ${nameOf(table)} may use ${other}`
      return other === undefined
        ? []
        : `${what}. If it writes or locks that, the statement fails with CROSS_GROUP`
    }),
  )
  const mixed = [...uses].flatMap(([{ kind, namespace, name }, { sharded, shared }]) => {
    if (sharded === undefined || shared === undefined) return []
    const when = kind === 'view' ? '' : 'if it writes or locks both, and '
    const what = `${kind} '${namespace}.${name}' may use both ${sharded} and ${shared}`
    return `${what}. It fails with CROSS_GROUP ${when}in a transaction above read committed`
  })
  return [
    ...triggers,
    ...mixed,
    ...definitions.tables.filter(isOwned).flatMap((it) => drawing(definitions, it)),
  ]
}

function drawing(definitions: Definitions, table: TableDefinition): string[] {
  const draws = liveColumns(table).some((column) =>
    column.default?.dependsOn?.some(({ oid }) => definitions.objectByOid(oid)?.kind === 'sequence'),
  )
  const refused = "RETURNING _seq and wide_statements = 'batches' are refused for writes that draw"
  return draws ? [`${nameOf(table)} has a default that draws from a sequence. With shards, ${refused}`] : []
}

function usesOf(definitions: Definitions, code: readonly StoredCode[]): Map<StoredCode, CodeUses> {
  const uses = new Map<StoredCode, CodeUses>(code.map((one) => [one, {}]))
  /** By word: the code that has it. */
  const users = new Map<string, Set<StoredCode>>()
  for (const one of code) {
    for (const [word, quoted] of (one.kind === 'view' ? one.text : one.body).matchAll(WORDS)) {
      const name = (quoted?.replaceAll('""', '"') ?? word).toLowerCase()
      users.set(name, (users.get(name) ?? new Set()).add(one))
    }
  }
  const spread = (name: string, side: keyof CodeUses, what: string): void => {
    // A Set visits what is added during the loop, and each name only once.
    const names = new Set([name.toLowerCase()])
    for (const used of names) {
      for (const one of users.get(used) ?? []) {
        const found = uses.get(one) as CodeUses
        if (found[side] === undefined) names.add(one.name.toLowerCase())
        found[side] ??= what
      }
    }
  }
  for (const table of definitions.tables)
    spread(table.name, isOwned(table) ? 'sharded' : 'shared', nameOf(table))
  for (const word of users.keys())
    if (/^pg_(try_)?advisory_/.test(word)) spread(word, 'shared', 'an advisory lock')
  return uses
}

function nameOf({ kind, namespace, name }: TableDefinition): string {
  return `${kind.toUpperCase()} table '${namespace}.${name}'`
}
