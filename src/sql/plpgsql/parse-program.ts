/**
 * PL/pgSQL parser (P26). As in PostgreSQL, it only finds where an expression or SQL statement ends, and leaves that
 * text to the SQL parser.
 */

import { SqlFailure } from '../errors/failure.ts'
import { quoteName } from '../functions/quotes.ts'
import { END, QUOTED_NAME, SqlTokens, TEXT, WORD } from '../parser/lexer.ts'
import type { OutParameter } from '../parser/session-syntax.ts'
import { grammar } from '../parser/statements.ts'
import { TokenReader } from '../parser/token-reader.ts'
import { parseType } from '../parser/types.ts'
import { builtinNamed } from '../types/postgres/type-names.ts'
import { SQLSTATE_FORM, STACKED_ITEMS, stateOfCondition } from './conditions.ts'
import { embedSql } from './embedded-sql.ts'
import type {
  EmbeddedSql,
  PlAction,
  PlBlock,
  PlDeclaration,
  PlHandler,
  PlProgram,
  PlQuery,
  PlReference,
  PlStatement,
  PlType,
  PlVariable,
} from './syntax.ts'

/** The interpreter uses a few stack frames for each level. */
const NESTING_MAX = 100
const REFUSED = ['case', 'open', 'fetch', 'move', 'close', 'assert', 'commit', 'rollback']
const LEVELS = ['debug', 'log', 'info', 'notice', 'warning', 'exception']
const RAISE_OPTIONS = ['message', 'detail', 'hint', 'errcode', 'schema', 'table', 'column', 'constraint']
const LIST_ENDS = ['end', 'else', 'elsif', 'elseif', 'exception', 'when']

/** Throws SqlFailure, whose position means nothing. */
export function parseProgram(body: string, outputs: readonly OutParameter[] = []): PlProgram {
  return new ProgramParser(body).program(outputs)
}

function readerOf(text: string): TokenReader {
  const tokens = new SqlTokens()
  tokens.read(text, 'postgres')
  return new TokenReader(tokens, grammar, 'postgres')
}

function invalid(message: string): SqlFailure {
  return new SqlFailure('ROUTINE_SYNTAX', [message])
}

class ProgramParser {
  readonly #reader: TokenReader
  readonly #scopes: Map<string, PlVariable>[] = [new Map()]
  #depth = 0
  #loops = 0
  /** The line of the text at `#lineOffset`. */
  #line = 1
  #lineOffset = 0

  constructor(body: string) {
    this.#reader = readerOf(body)
  }

  program(parameters: readonly OutParameter[]): PlProgram {
    const reader = this.#reader
    const found = this.#declare({ name: 'found' })
    this.#scopes.push(new Map())
    const outputs = parameters.map(({ name, type: text }) => {
      const type = this.#type(readerOf(text))
      return { variable: this.#declare({ name, mayHaveFields: type.kind !== 'column' }), type, initial: null }
    })
    if (reader.is('#')) reader.unsupported('a compiler option of PL/pgSQL')
    const block = { line: this.#currentLine(), ...this.#block() }
    reader.take(';')
    if (reader.kind !== END) reader.fail()
    return { outputs, found, block }
  }

  #block(): PlBlock {
    const reader = this.#reader
    if (reader.is('<<')) reader.unsupported('a label in PL/pgSQL')
    return this.#inScope(() => {
      const declarations: PlDeclaration[] = []
      if (reader.is('declare'))
        while (!reader.is('begin')) if (!reader.take('declare')) declarations.push(this.#declaration())
      reader.expect('begin')
      const body = this.#statements()
      return this.#inScope(() => {
        const sqlstate = this.#declare({ name: 'sqlstate', isConstant: true })
        const sqlerrm = this.#declare({ name: 'sqlerrm', isConstant: true })
        const handlers: PlHandler[] = []
        if (reader.take('exception')) {
          do handlers.push(this.#handler())
          while (reader.is('when'))
        }
        reader.expect('end')
        return { kind: 'block', declarations, body, handlers, sqlstate, sqlerrm }
      })
    })
  }

  #declaration(): PlDeclaration {
    const reader = this.#reader
    const name = reader.anyName('a variable name').text
    if (['alias', 'cursor', 'scroll', 'no', 'refcursor'].includes(reader.word))
      reader.unsupported(`${reader.is('alias') ? 'ALIAS' : 'a cursor'} in PL/pgSQL`)
    const isConstant = reader.take('constant')
    const type = this.#type(reader)
    const isRequired = reader.takeAll('not null')
    const hasValue = reader.take(':=') || reader.take('=') || reader.take('default')
    const initial = hasValue ? this.#expression(';') : null
    reader.expect(';')
    return {
      variable: this.#declare({ name, isConstant, isRequired, mayHaveFields: type.kind !== 'column' }),
      type,
      initial,
    }
  }

  #type(reader: TokenReader): PlType {
    if (reader.take('record')) return { kind: 'record' }
    const { at } = reader
    const syntax = parseType(reader)
    const text = reader.between(at, reader.at - 1)
    const row = (): EmbeddedSql => this.#embed(`SELECT * FROM ${text} LIMIT 0`)
    if (reader.takeAll('% rowtype')) return { kind: 'row', query: row() }
    if (reader.takeAll('% type')) {
      const from = reader.at - at > 3 ? `FROM ${reader.between(at, reader.at - 5)}` : ''
      const column = from === '' ? text : `${quoteName(syntax.namespace ?? '')}.${quoteName(syntax.name)}`
      return { kind: 'column', query: this.#embed(`SELECT ${column} ${from} LIMIT 0`) }
    }
    const column = this.#embed(`SELECT CAST(NULL AS ${text})`)
    if (syntax.isArray || syntax.parameters.length > 0 || builtinNamed(syntax) !== null)
      return { kind: 'column', query: column }
    return {
      kind: 'named',
      name: { namespace: syntax.namespace ?? '', name: syntax.name, at },
      row: row(),
      column,
    }
  }

  #handler(): PlHandler {
    const reader = this.#reader
    const states: (string | null)[] = []
    reader.expect('when')
    do states.push(reader.take('others') ? null : this.#condition()[1])
    while (reader.take('or'))
    if (states.includes('57014')) reader.unsupported('catching a cancellation')
    reader.expect('then')
    return { states, body: this.#statements() }
  }

  #condition(): readonly [name: string, state: string] {
    const reader = this.#reader
    const { text } = reader.anyName('an exception condition')
    if (text !== 'sqlstate') return [text, stateOfCondition(text)]
    const state = reader.quoted()
    if (!SQLSTATE_FORM.test(state)) throw invalid('invalid SQLSTATE code')
    return [state, state]
  }

  #statements(): PlStatement[] {
    const reader = this.#reader
    if (++this.#depth > NESTING_MAX)
      reader.unsupported(`PL/pgSQL that is nested more than ${NESTING_MAX} levels deep`)
    const statements: PlStatement[] = []
    while (!LIST_ENDS.includes(reader.word)) {
      statements.push({ line: this.#currentLine(), ...this.#statement() })
      reader.expect(';')
    }
    this.#depth--
    return statements
  }

  #statement(): PlAction {
    const reader = this.#reader
    const { word } = reader
    if ([':=', '=', '.', '['].includes(reader.peek()) && this.#lookUp(reader.text(reader.at)) !== null) {
      const target = this.#target()
      if (reader.is('[')) reader.unsupported('assignment to an array element in PL/pgSQL')
      reader.expectOne([':=', '='])
      return { kind: 'assign', target, value: this.#expression(';') }
    }
    if (reader.peek() === ':=') this.#target()
    if (word === 'declare' || word === 'begin' || word === '<<') return this.#block()
    if (REFUSED.includes(word)) reader.unsupported(`${word.toUpperCase()} in PL/pgSQL`)
    if (reader.take('null')) return { kind: 'null' }
    if (reader.take('if')) return this.#if()
    if (reader.take('raise')) return this.#raise()
    if (reader.take('get')) return this.#diagnostics()
    if (reader.take('execute')) return this.#execute()
    if (reader.take('for')) return this.#for()
    if (reader.take('perform'))
      return {
        kind: 'perform',
        query: { kind: 'static', sql: this.#expression(';') },
        targets: [],
        isStrict: false,
      }
    if (reader.take('return')) {
      if (!reader.is(';')) throw new SqlFailure('ROUTINE_TYPE', ['RETURN cannot have a parameter here'])
      return { kind: 'return' }
    }
    if (word === 'loop' || reader.take('while'))
      return {
        kind: 'while',
        condition: word === 'loop' ? null : this.#expression('loop'),
        body: this.#loopBody(),
      }
    if (reader.take('foreach')) {
      const target = this.#target()
      if (reader.is('slice')) reader.unsupported('FOREACH … SLICE')
      reader.expect('in')
      reader.expect('array')
      return { kind: 'foreach', target, array: this.#expression('loop'), body: this.#loopBody() }
    }
    if (word !== 'exit' && word !== 'continue') return this.#sql()
    if (this.#loops === 0) throw invalid(`${word.toUpperCase()} cannot be used outside a loop`)
    reader.advance()
    return { kind: word, condition: reader.take('when') ? this.#expression(';') : null }
  }

  #if(): PlAction {
    const reader = this.#reader
    const branches: { condition: EmbeddedSql | null; body: PlStatement[] }[] = []
    do {
      const condition = this.#expression('then')
      reader.expect('then')
      branches.push({ condition, body: this.#statements() })
    } while (reader.take('elsif') || reader.take('elseif'))
    if (reader.take('else')) branches.push({ condition: null, body: this.#statements() })
    reader.expect('end')
    reader.expect('if')
    return { kind: 'if', branches }
  }

  #for(): PlAction {
    const reader = this.#reader
    const { at } = reader
    const name = reader.anyName('a variable name').text
    const range = reader.take('in') ? this.#range() : null
    if (range !== null)
      return this.#inScope(() => ({
        kind: 'for range',
        ...range,
        variable: this.#declare({ name }),
        body: this.#loopBody(),
      }))
    reader.moveTo(at)
    const targets = this.#targets()
    reader.expect('in')
    const query: PlQuery = reader.take('execute')
      ? { kind: 'dynamic', text: this.#expression('loop', 'using'), using: this.#using('loop') }
      : { kind: 'static', sql: this.#embed(this.#textUntil('loop')) }
    return { kind: 'for rows', targets, query, body: this.#loopBody() }
  }

  /** Null unless there are two bounds. The SQL lexer has no token for the two dots between them. */
  #range(): { from: EmbeddedSql; to: EmbeddedSql } | null {
    const reader = this.#reader
    const { at, tokens } = reader
    if (reader.is('reverse')) reader.unsupported('FOR … IN REVERSE')
    this.#textUntil('loop')
    const starts = tokens.starts.subarray(at, reader.at)
    const dots = starts.find((start) => tokens.text.startsWith('..', start))
    if (dots === undefined) return null
    if (starts.some((_, index) => reader.peek(index - starts.length) === 'by')) reader.unsupported('FOR … BY')
    const bound = (from?: number, to?: number): EmbeddedSql =>
      this.#embed(`SELECT ${tokens.text.slice(from, to)}`)
    return { from: bound(starts[0], dots), to: bound(dots + 2, tokens.starts[reader.at]) }
  }

  #loopBody(): PlStatement[] {
    const reader = this.#reader
    reader.expect('loop')
    this.#loops++
    const body = this.#statements()
    this.#loops--
    reader.expect('end')
    reader.expect('loop')
    return body
  }

  #raise(): PlAction {
    const reader = this.#reader
    if (reader.is(';')) return { kind: 'raise again' }
    const level = LEVELS.includes(reader.word) ? reader.expectOne(LEVELS) : 'exception'
    const parts = reader.kind === TEXT ? splitMessage(reader.quoted()) : null
    const condition = parts === null && !reader.is('using') ? this.#condition() : null
    const args: EmbeddedSql[] = []
    while (parts !== null && reader.take(',')) args.push(this.#expression(',', ';', 'using'))
    if (parts !== null && args.length !== parts.length - 1)
      throw invalid(`too ${args.length < parts.length ? 'few' : 'many'} parameters specified for RAISE`)
    const options = new Map<string, EmbeddedSql>()
    while (reader.take(options.size === 0 ? 'using' : ',')) {
      const name = reader.expectOne(RAISE_OPTIONS)
      if (options.has(name) || (name === 'message' && parts !== null) || (name === 'errcode' && condition))
        throw invalid(`RAISE option already specified: ${name.toUpperCase()}`)
      reader.expectOne(['=', ':='])
      options.set(name, this.#expression(',', ';'))
    }
    return { kind: 'raise', level, condition, parts, args, options }
  }

  #diagnostics(): PlAction {
    const reader = this.#reader
    const isStacked = !reader.take('current') && reader.take('stacked')
    reader.expect('diagnostics')
    const items: [PlReference, string][] = []
    do {
      const target = this.#target()
      reader.expectOne(['=', ':='])
      const { text } = reader.anyName('a diagnostics item')
      if (isStacked ? !STACKED_ITEMS.has(text) : text !== 'row_count')
        reader.unsupported(`the diagnostics item ${text.toUpperCase()}`)
      items.push([target, text])
    } while (reader.take(','))
    return { kind: 'diagnostics', isStacked, items }
  }

  #execute(): PlAction {
    const text = this.#expression(';', 'into', 'using')
    const before = this.#into()
    const using = this.#using(';', 'into')
    return {
      kind: 'sql',
      query: { kind: 'dynamic', text, using },
      ...(before.targets.length > 0 ? before : this.#into()),
    }
  }

  #using(...ends: string[]): EmbeddedSql[] {
    const values: EmbeddedSql[] = []
    while (this.#reader.take(values.length === 0 ? 'using' : ',')) values.push(this.#expression(',', ...ends))
    return values
  }

  #sql(): PlAction {
    const reader = this.#reader
    let text = this.#textUntil(';', 'into')
    while (reader.is('into') && ['insert', 'merge'].includes(reader.peek(-1))) {
      reader.advance()
      text += ` INTO ${this.#textUntil(';', 'into')}`
    }
    const into = this.#into()
    if (!reader.is(';')) text += ` ${this.#textUntil(';')}`
    return { kind: 'sql', query: { kind: 'static', sql: this.#embed(text) }, ...into }
  }

  #into(): { isStrict: boolean; targets: PlReference[] } {
    if (!this.#reader.take('into')) return { isStrict: false, targets: [] }
    return { isStrict: this.#reader.take('strict'), targets: this.#targets() }
  }

  #targets(): PlReference[] {
    const targets = [this.#target()]
    while (this.#reader.take(',')) targets.push(this.#target())
    return targets
  }

  #target(): PlReference {
    const reader = this.#reader
    if (reader.kind !== WORD && reader.kind !== QUOTED_NAME) reader.fail('a variable is expected')
    const { text } = reader.anyName()
    const variable = this.#lookUp(text)
    if (variable === null) throw invalid(`"${text}" is not a known variable`)
    if (variable.isConstant === true) throw new SqlFailure('CONSTANT_ASSIGNED', [text])
    return { variable, field: reader.take('.') ? reader.anyName('a field name').text : null }
  }

  #expression(...ends: string[]): EmbeddedSql {
    return this.#embed(`SELECT ${this.#textUntil(...ends)}`)
  }

  /** The text up to the first of `ends` that is outside parentheses. It is not empty. */
  #textUntil(...ends: string[]): string {
    const reader = this.#reader
    const { at } = reader
    for (let depth = 0; depth > 0 || !ends.includes(reader.word); reader.advance()) {
      if (reader.isEnd()) reader.fail(`${depth > 0 ? ')' : ends[0]?.toUpperCase()} is expected`)
      if (reader.is('(') || reader.is('[')) depth++
      if (reader.is(')') || reader.is(']')) depth--
    }
    if (reader.at === at) reader.fail()
    return reader.between(at, reader.at - 1)
  }

  #embed(text: string): EmbeddedSql {
    return embedSql(text, this.#lookUp)
  }

  readonly #lookUp = (name: string): PlVariable | null =>
    this.#scopes.findLast((scope) => scope.has(name))?.get(name) ?? null

  #declare(variable: PlVariable): PlVariable {
    const scope = this.#scopes.at(-1) as Map<string, PlVariable>
    if (scope.has(variable.name)) throw invalid(`duplicate declaration of "${variable.name}"`)
    scope.set(variable.name, variable)
    return variable
  }

  #inScope<T>(parse: () => T): T {
    this.#scopes.push(new Map())
    const parsed = parse()
    this.#scopes.pop()
    return parsed
  }

  #currentLine(): number {
    const { tokens, at } = this.#reader
    for (; this.#lineOffset < (tokens.starts[at] as number); this.#lineOffset++)
      if (tokens.text[this.#lineOffset] === '\n') this.#line++
    return this.#line
  }
}

/** The texts between the placeholders of RAISE. */
function splitMessage(format: string): string[] {
  const parts = ['']
  for (const piece of format.split(/(%%?)/)) {
    if (piece === '%') parts.push('')
    else parts[parts.length - 1] += piece === '%%' ? '%' : piece
  }
  return parts
}
