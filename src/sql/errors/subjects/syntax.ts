/** SQL errors about the text of a statement, and features that are not supported. */

import type { SqlErrorSpecs } from '../error-spec.ts'

export const syntaxErrors = {
  SYNTAX: { number: 1, state: '42601', text: 'syntax error at or near "{0}"', hint: '{1}' },
  NOT_SUPPORTED: { number: 2, state: '0A000', text: '{0} is not supported', hint: '{1}' },
  TEXT_ENDS: { number: 3, state: '42601', text: 'syntax error at end of input', hint: '{0}' },
  /** {0} names the construct, such as a quoted string or a comment. */
  UNTERMINATED: {
    number: 4,
    state: '42601',
    text: 'unterminated {0}',
    hint: 'it starts here and is never closed',
  },
  MALFORMED: { number: 5, state: '42601', text: '{0}: "{1}"', hint: '{2}' },
  TOO_MANY_TARGETS: { number: 8451, state: '54011', text: '{0} can have at most {1} entries' },
  STATEMENT_TOO_COMPLEX: {
    number: 8452,
    state: '54001',
    text: 'the statement has more than {0} {1} (limit {2})',
    hint: 'split it into several statements, or pass a long list of values as an array',
  },
  TOO_MANY_TOKENS: {
    number: 6,
    state: '54001',
    text: 'the request has more than {0} tokens (limit sqlTokens)',
    hint: 'send the rows in several statements',
  },
  TOO_MANY_ESCAPES: {
    number: 5600,
    state: '54001',
    text: 'the request has more than {0} escapes in strings, or characters in long names and numbers (limit sqlEscapes)',
    hint: 'send long values as parameters',
  },
  TOO_DEEP: {
    number: 7,
    state: '54001',
    text: 'expressions are nested more than {0} levels deep (limit sqlNesting)',
    hint: 'long chains of OR can be written as IN (…)',
  },
  TOO_MANY_STATEMENTS: {
    number: 8,
    state: '54001',
    text: 'more than {0} statements in one request (limit sqlStatements)',
  },
  STATEMENT_TOO_LONG: {
    number: 501,
    state: '54000',
    text: 'SQL query too long: more than {0} bytes (limit {1})',
  },
  CONFLICTING_CLAUSES: { number: 1015, state: '42601', text: '{0}' },
  MISPLACED_INTO: { number: 1357, state: '42601', text: 'SELECT ... INTO is not allowed here' },
} as const satisfies SqlErrorSpecs
