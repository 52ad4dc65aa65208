/** The rows of pg_policy, pg_policies and pg_trigger. */

import { roleName } from '../../sql/privileges/role-names.ts'
import { PUBLIC_ROLE } from '../../sql/schema/access.ts'
import { triggerConstraintsOf, triggersOf } from '../../sql/schema/definition.ts'
import { inheritedFrom } from '../../sql/schema/partitions.ts'
import { type PolicyDefinition, policiesOf } from '../../sql/schema/policies.ts'
import type { SystemRow } from '../system/system-row.ts'
import type { SchemaLookup } from './lookup.ts'
import { type CatalogObjects, nodeTree } from './objects.ts'

const COMMAND_LETTERS = { all: '*', select: 'r', insert: 'a', update: 'w', delete: 'd' }

function treesOf({ oid = 0, using, check }: PolicyDefinition): readonly (string | null)[] {
  return [using ? nodeTree('using', oid) : null, check ? nodeTree('check', oid) : null]
}

export function* policyRows(objects: CatalogObjects): Generator<SystemRow> {
  for (const table of objects.tables())
    for (const policy of policiesOf(table)) {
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
  const nameOf = (role: number): string => (role === PUBLIC_ROLE ? 'public' : roleName(definitions, role))
  const textOf = (tree: string | null): string | null => tree && lookup.expressionText(tree, false)
  for (const table of objects.tables())
    for (const policy of policiesOf(table)) {
      const [qual = null, check = null] = treesOf(policy).map(textOf)
      yield {
        schemaname: objects.schemaName(table.namespace),
        tablename: table.name,
        policyname: policy.name,
        permissive: policy.isRestrictive ? 'RESTRICTIVE' : 'PERMISSIVE',
        roles: policy.roles.map(nameOf).sort(),
        cmd: policy.command.toUpperCase(),
        qual,
        with_check: check,
      }
    }
}

/** The bits of pg_trigger.tgtype. */
const TYPE_BITS = {
  statement: 0,
  row: 1,
  after: 0,
  before: 2,
  instead: 64,
  insert: 4,
  delete: 8,
  update: 16,
  truncate: 32,
}

/** Foreign keys have no internal triggers here. */
export function* triggerRows(objects: CatalogObjects): Generator<SystemRow> {
  for (const table of objects.tablesAndViews())
    for (const trigger of triggersOf(table)) {
      const { oid = 0, level, timing, events, args, constraintTiming = 'immediate' } = trigger
      yield {
        oid,
        tgrelid: table.oid ?? 0,
        tgparentid: inheritedFrom(objects.reader.definitions, table, trigger)?.oid ?? 0,
        tgconstraint: trigger.constraintTiming ? oid : 0,
        tgdeferrable: constraintTiming !== 'immediate',
        tginitdeferred: constraintTiming === 'deferred',
        tgoldtable: trigger.oldTable ?? null,
        tgnewtable: trigger.newTable ?? null,
        tgname: trigger.name,
        tgfoid: trigger.routine,
        tgtype: [level, timing, ...events].reduce((bits, each) => bits | TYPE_BITS[each], 0),
        tgenabled: trigger.mode.charAt(0).toUpperCase(),
        tgnargs: args.length,
        tgattr: trigger.columns,
        tgargs: Buffer.from(args.map((arg) => `${arg}\0`).join('')),
        tgqual: trigger.condition === undefined ? null : nodeTree('when', oid),
      }
    }
}

/** The columns of pg_constraint for the constraint triggers. */
export function* triggerConstraintRows(objects: CatalogObjects): Generator<SystemRow> {
  for (const table of objects.tables())
    for (const { oid = 0, name, constraintTiming } of triggerConstraintsOf(table))
      yield {
        oid,
        conname: name,
        connamespace: objects.namespaceOid(table.namespace),
        contype: 't',
        conrelid: table.oid ?? 0,
        condeferrable: constraintTiming !== 'immediate',
        condeferred: constraintTiming === 'deferred',
        convalidated: true,
        connoinherit: true,
      }
}
