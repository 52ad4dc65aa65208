/** Topic lookups: by name, by OID, and by the table that feeds them. */

import { SqlFailure } from '../errors/failure.ts'
import type { QualifiedName } from '../names/object-name.ts'
import type { Definitions, TableDefinition } from './definition.ts'
import { usersOf } from './object-users.ts'
import type { TopicDefinition, TopicSource } from './objects.ts'
import { type NameResolution, searchedFor, searchedName } from './resolver.ts'

export interface TopicRoute {
  readonly topic: TopicDefinition
  readonly source: TopicSource
}

const NO_ROUTES: readonly TopicRoute[] = []

export function topicName({ namespace, name }: Pick<TopicDefinition, 'namespace' | 'name'>): string {
  return `${namespace}.${name}`
}

export function topicOf(definitions: Definitions, oid: number): TopicDefinition | null {
  const object = definitions.objectByOid(oid)
  return object?.kind === 'topic' ? object : null
}

/** Sorted by OID. */
export function topicsOf(definitions: Definitions): readonly TopicDefinition[] {
  return definitions.objects.filter((object) => object.kind === 'topic')
}

export function lookUpTopic(resolution: NameResolution, name: QualifiedName): TopicDefinition | null {
  for (const namespace of searchedFor(resolution, name)) {
    const topic = resolution.definitions.topic(namespace.name, name.name)
    if (topic !== null) return topic
  }
  return null
}

/** Throws SqlFailure if there is none. */
export function findTopic(resolution: NameResolution, name: QualifiedName): TopicDefinition {
  const topic = lookUpTopic(resolution, name)
  if (topic !== null) return topic
  throw new SqlFailure('UNKNOWN_TOPIC', [`${searchedName(resolution, name)}.${name.name}`], name.at)
}

/** The sources that read a table, in the order of their topics' OIDs. */
export function routesOf(definitions: Definitions, { oid = 0 }: TableDefinition): readonly TopicRoute[] {
  if (!definitions.hasTopics) return NO_ROUTES
  return usersOf(definitions, oid).flatMap((topic) =>
    topic.kind === 'topic'
      ? topic.sources.filter(({ table }) => table === oid).map((source) => ({ topic, source }))
      : [],
  )
}

/** The error for something that would change the table's rows without their messages; null if it has no topics. */
export function topicRefusal(
  definitions: Definitions,
  table: TableDefinition,
  what: string,
  hint: string,
): SqlFailure | null {
  const [route] = routesOf(definitions, table)
  if (route === undefined) return null
  return new SqlFailure('TABLE_HAS_TOPIC', [
    what,
    `${table.namespace}.${table.name}`,
    topicName(route.topic),
    hint,
  ])
}

/** Where reading starts, unless the consumer group already has a position. */
export type StartPosition = 'earliest' | 'latest' | number
