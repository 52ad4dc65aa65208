/** The rows of pg_policy and pg_policies. */

import { roleName } from '../../sql/privileges/role-names.ts'
import { PUBLIC_ROLE } from '../../sql/schema/access.ts'
import { isTable, type TableDefinition } from '../../sql/schema/definition.ts'
import { type PolicyDefinition, policiesOf } from '../../sql/schema/policies.ts'
import type { SystemRow } from '../system/system-row.ts'
import type { SchemaLookup } from './lookup.ts'
import { type CatalogObjects, nodeTree } from './objects.ts'

const COMMAND_LETTERS = { all: '*', select: 'r', insert: 'a', update: 'w', delete: 'd' }

function* visiblePolicies(objects: CatalogObjects): Generator<readonly [PolicyDefinition, TableDefinition]> {
  for (const member of objects.members())
    if (isTable(member)) for (const policy of policiesOf(member)) yield [policy, member]
}

function treesOf({ oid = 0, using, check }: PolicyDefinition): readonly (string | null)[] {
  return [using ? nodeTree('using', oid) : null, check ? nodeTree('check', oid) : null]
}

export function* policyRows(objects: CatalogObjects): Generator<SystemRow> {
  for (const [policy, table] of visiblePolicies(objects)) {
    const [polqual = null, polwithcheck = null] = treesOf(policy)
    yield {
      oid: policy.oid ?? 0,
      polname: policy.name,
      polrelid: table.oid ?? 0,
      polcmd: COMMAND_LETTERS[policy.command],
      polpermissive: !policy.isRestrictive,
      polroles: policy.roles,
      polqual,
      polwithcheck,
    }
  }
}

export function* policyViewRows(objects: CatalogObjects, lookup: SchemaLookup): Generator<SystemRow> {
  const { definitions } = objects.reader
  for (const [policy, table] of visiblePolicies(objects)) {
    const [qual = null, check = null] = treesOf(policy).map(
      (tree) => tree && lookup.expressionText(tree, false),
    )
    yield {
      schemaname: objects.schemaName(table.namespace),
      tablename: table.name,
      policyname: policy.name,
      permissive: policy.isRestrictive ? 'RESTRICTIVE' : 'PERMISSIVE',
      roles: policy.roles.map((oid) => (oid === PUBLIC_ROLE ? 'public' : roleName(definitions, oid))).sort(),
      cmd: policy.command.toUpperCase(),
      qual,
      with_check: check,
    }
  }
}
