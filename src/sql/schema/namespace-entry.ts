/** NamespaceEntry: a namespace with its members, as a Schema keeps it. */

import { type Named, namedIn } from '../names/name-match.ts'
import type { NamespaceDefinition, NamespaceMember } from './definition.ts'
import { NameMap } from './name-map.ts'
import { systemNamespaces } from './system-tables.ts'

export interface NamespaceEntry extends Named {
  readonly definition: NamespaceDefinition
  readonly members: NameMap<NamespaceMember>
}

export function entryOf(definition: NamespaceDefinition, members: NameMap<NamespaceMember>): NamespaceEntry {
  return { name: definition.name, ...namedIn(definition.dialect ?? 'classic'), definition, members }
}

export const systemEntries = new NameMap<NamespaceEntry>()
for (const { definition, tables } of systemNamespaces.values()) {
  const members = new NameMap<NamespaceMember>()
  for (const table of tables.values()) members.set(table)
  systemEntries.set(entryOf(definition, members))
}
