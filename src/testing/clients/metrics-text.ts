/**
 * Strict parser for the Prometheus text format. Every sample must belong to the most recently declared family, no
 * family or series may appear twice, and histogram buckets must be cumulative and end at the count.
 */
import assert from 'node:assert/strict'
import type { HttpEndpoint } from '../processes/line-stream.ts'
import { httpRequest } from './http-client.ts'

export interface ParsedMetrics {
  /** Family names, in order of appearance. */
  readonly families: readonly string[]
  /** Keyed by the full series name, including the labels as written. */
  readonly samples: ReadonlyMap<string, number>
}

const SAMPLE = /^([a-zA-Z_:][\w:]*)(?:\{(.*)\})? (\S+)$/

export function parseMetrics(text: string): ParsedMetrics {
  assert.ok(text.endsWith('\n'), 'the text does not end with a line break')
  const families: string[] = []
  const samples = new Map<string, number>()
  let type = ''
  for (const line of text.slice(0, -1).split('\n')) {
    if (line.startsWith('# HELP ')) {
      const name = line.split(' ')[2] ?? ''
      assert.ok(!families.includes(name), `family ${name} comes twice`)
      families.push(name)
    } else if (line.startsWith('# TYPE ')) {
      const [, , name = '', kind = ''] = line.split(' ')
      assert.equal(name, families.at(-1), `the type of ${name} does not follow its help`)
      type = kind
    } else addSample(samples, line, families.at(-1) ?? '', type)
  }
  checkHistograms(samples)
  return { families, samples }
}

/** Scrapes a node, and returns a function that adds up all series of the given metrics. */
export async function readMetrics(node: HttpEndpoint): Promise<(...names: string[]) => number> {
  const samples = [...parseMetrics((await httpRequest(node.options.httpPort, '/metrics')).text).samples]
  return (...names) =>
    samples
      .filter(([series]) => names.includes(series.replace(/\{.*/, '')))
      .map(([, value]) => value)
      .reduce((sum, value) => sum + value)
}

function addSample(samples: Map<string, number>, line: string, family: string, type: string): void {
  const match = SAMPLE.exec(line)
  assert.ok(match !== null, `this is no sample: ${line}`)
  const [, name = '', , value = ''] = match
  const endings = type === 'histogram' ? ['_bucket', '_sum', '_count'] : ['']
  assert.ok(
    endings.some((ending) => name === family + ending),
    `${name} does not belong to ${family}`,
  )
  const series = line.slice(0, line.lastIndexOf(' '))
  assert.ok(!samples.has(series), `${series} comes twice`)
  const number = value === '+Inf' ? Number.POSITIVE_INFINITY : Number(value)
  assert.ok(!Number.isNaN(number), `${series} has no number: ${value}`)
  samples.set(series, number)
}

function checkHistograms(samples: ReadonlyMap<string, number>): void {
  let before = 0
  for (const [series, value] of samples) {
    if (!series.includes('_bucket{')) {
      before = 0
      continue
    }
    assert.ok(value >= before, `${series} is smaller than the bucket before it`)
    before = series.includes('le="+Inf"') ? 0 : value
    if (!series.includes('le="+Inf"')) continue
    const count = series
      .replace('_bucket{', '_count{')
      .replace(/,?le="\+Inf"/, '')
      .replace('{}', '')
    assert.equal(samples.get(count), value, `${count} is not the last bucket`)
  }
}
