/**
 * Static check of whether a script uses the result of PUBLISH. Most scripts publish in a statement of its own, and so
 * need no subscriber counts, which are costly for their transaction (protocol/receivers.ts).
 */
import { LuaLexer, type LuaToken } from '../../lua/lexer.ts'

const PUBLISH = /publish/i
/** Keywords and symbols after which a statement may begin. */
const BEFORE_STATEMENT = new Set('; ) ] } ... end then do else repeat break nil true false'.split(' '))

/** The source must compile. False only if every string with PUBLISH is the first argument of a call statement. */
export function usesReceivers(source: string): boolean {
  if (!PUBLISH.test(source)) return false
  const lexer = new LuaLexer(source, '')
  /** The two previous tokens, and the token before the last dotted name, such as `redis.call`. */
  let last: LuaToken | null = null
  let secondLast: LuaToken | null = null
  let beforeName: LuaToken | null = null
  for (let token = lexer.next(); token.kind !== 'end'; token = lexer.next()) {
    if (token.kind === 'name' && last?.text !== '.' && last?.text !== ':') beforeName = last
    if (token.kind === 'string' && PUBLISH.test(token.text)) {
      const isFirst = last?.text === '(' && last.kind === 'symbol' && secondLast?.kind === 'name'
      if (!isFirst || !mayEndStatement(beforeName)) return true
    }
    secondLast = last
    last = token
  }
  return false
}

/** Within a statement, a name never directly follows another name or a value. */
function mayEndStatement(token: LuaToken | null): boolean {
  if (token === null || token.kind === 'string' || token.kind === 'number') return true
  return token.kind === 'name' || BEFORE_STATEMENT.has(token.text)
}
