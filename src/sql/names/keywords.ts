/**
 * SQL keywords, and which of them may be used as names, as in PostgreSQL. QUOTE_IDENT depends on `keywords`, which must
 * not change (Q2).
 */

function wordsOf(text: string): ReadonlySet<string> {
  return new Set(text.split(' '))
}

/** Reserved words, which can be names only when quoted. */
const reserved = wordsOf(
  'all analyse analyze and any array as asc asymmetric both case cast check collate column constraint create ' +
    'current_catalog current_date current_role current_time current_timestamp current_user default deferrable desc ' +
    'distinct do else end except false fetch for foreign from grant group having in initially intersect into lateral ' +
    'leading limit localtime localtimestamp not null offset on only or order placing primary references returning ' +
    'select session_user some symmetric system_user table then to trailing true union unique user using variadic ' +
    'when where window with',
)
/** Words that can name functions and types, but not tables and columns. */
const functionWords = wordsOf(
  'authorization binary collation concurrently cross current_schema freeze full ilike inner is isnull join left like ' +
    'natural notnull outer overlaps right similar tablesample verbose',
)
/** Words that can name tables and columns, but not functions. */
export const typeWords = wordsOf(
  'between bigint bit boolean char character coalesce dec decimal exists extract float greatest grouping inout int ' +
    'integer interval least national nchar none normalize nullif numeric out overlay position precision real row ' +
    'setof smallint substring time timestamp treat trim values varchar',
)
/** Words that need AS to be a column alias. */
const notBareAliases = wordsOf(
  'array as char character create day except fetch filter for from grant group having hour ignore intersect into ' +
    'isnull limit minute month notnull offset on order over overlaps precision respect returning second to union ' +
    'varying where window with within without year',
)

/** The schema with which tools qualify PostgreSQL's built-in functions. */
export const STANDARD_FUNCTIONS = 'pg_catalog'

/** All words that need quotes in at least one kind of name. */
export const keywords: ReadonlySet<string> = new Set([...reserved, ...functionWords, ...typeWords])

export function isColumnWord(word: string): boolean {
  return !reserved.has(word) && !functionWords.has(word)
}

export function isFunctionWord(word: string): boolean {
  return !reserved.has(word) && !typeWords.has(word)
}

export function isBareAlias(word: string): boolean {
  return !notBareAliases.has(word)
}

export function isReserved(word: string): boolean {
  return reserved.has(word)
}
