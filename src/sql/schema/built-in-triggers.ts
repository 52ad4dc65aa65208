/** Built-in trigger functions. A trigger refers to one by PostgreSQL's OID, which no schema object has. */

export const BUILT_IN_TRIGGERS = {
  suppress_redundant_updates_trigger: 1291,
  tsvector_update_trigger: 3752,
  tsvector_update_trigger_column: 3753,
} as const

export function builtInTriggerName(oid: number): string | undefined {
  return Object.entries(BUILT_IN_TRIGGERS).find(([, each]) => each === oid)?.[0]
}
