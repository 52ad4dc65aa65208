/** The options of ts_headline(), which are a list such as `MaxWords=10, StartSel="<em class=hit>"`. */

import { SqlFailure } from '../../../errors/failure.ts'
import { readWhole } from '../../../types/postgres/scalar-text.ts'
import { invalidArgument } from '../json-values.ts'

const DEFAULTS = {
  minWords: 15,
  maxWords: 35,
  shortWord: 3,
  maxFragments: 0,
  highlightAll: false,
  startSel: '<b>',
  stopSel: '</b>',
  fragmentDelimiter: ' ... ',
}

export type HeadlineOptions = Readonly<typeof DEFAULTS>

const LONGEST_LIST = 32_767
const NAME = /"(?:[^"]|"")*"|[^\t-\r ,"][^\t-\r =]*/.source
const VALUE = /E?'(?:[^']|'')*'|"(?:[^"]|"")*"|(?!E')[^\t-\r '"][^\t-\r ,]*/.source
const OPTION = new RegExp(`[\t-\r ,]*(?:$|(${NAME})[\t-\r ]*=[\t-\r ]*(${VALUE}))`, 'y')

function withoutQuotes(written: string): string {
  if (written.startsWith('"')) return written.slice(1, -1).replaceAll('""', '"')
  if (!/^E?'/.test(written)) return written
  return written.slice(written.indexOf("'") + 1, -1).replace(/(['\\])\1/g, '$1')
}

function readList(list: string): [name: string, value: string][] {
  if (list.length > LONGEST_LIST)
    throw invalidArgument(`the headline options have ${list.length} characters; the limit is ${LONGEST_LIST}`)
  const pairs: [string, string][] = []
  OPTION.lastIndex = 0
  for (let found = OPTION.exec(list); found !== null; found = OPTION.exec(list)) {
    const [, name, value = ''] = found
    if (name === undefined) return pairs
    pairs.push([withoutQuotes(name), withoutQuotes(value)])
  }
  throw new SqlFailure('SEARCH_SYNTAX', ['invalid parameter list format', list])
}

function readOption([name, value]: readonly [string, string]): [string, unknown] {
  const [key, initial] =
    Object.entries(DEFAULTS).find(([known]) => known.toLowerCase() === name.toLowerCase()) ?? []
  if (key === undefined) throw invalidArgument(`unrecognized headline parameter: "${name}"`)
  if (typeof initial === 'boolean') return [key, /^(1|on|t|true|y|yes)$/i.test(value)]
  return [key, typeof initial === 'number' ? readWhole(value, 'int') : value]
}

export function readHeadlineOptions(list: string): HeadlineOptions {
  const options = { ...DEFAULTS, ...Object.fromEntries(readList(list).map(readOption)) }
  if (options.highlightAll) return options
  if (options.minWords >= options.maxWords) throw invalidArgument('MinWords should be less than MaxWords')
  if (options.minWords <= 0) throw invalidArgument('MinWords should be positive')
  if (options.shortWord < 0) throw invalidArgument('ShortWord should be >= 0')
  if (options.maxFragments < 0) throw invalidArgument('MaxFragments should be >= 0')
  return options
}
