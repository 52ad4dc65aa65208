/**
 * GET /metrics, on the HTTP port and the Redis port. If a password is set, it requires authentication unless
 * metrics-open is set (R19).
 */
import type { FastifyInstance } from 'fastify'
import type { Histogram } from '../../../lib/histogram.ts'
import type { FrontendContext } from '../../context.ts'
import { countOpenFiles } from '../../stats/runtime-monitor.ts'
import { isPreferred } from '../accept.ts'
import { families } from './families.ts'
import type { MetricFamily, Scrape } from './family.ts'

type ExpositionFormat = 'prometheus' | 'openmetrics'

const CONTENT_TYPES: Readonly<Record<ExpositionFormat, string>> = {
  prometheus: 'text/plain; version=0.0.4; charset=utf-8',
  openmetrics: 'application/openmetrics-text; version=1.0.0; charset=utf-8',
}

export function metricsRoutes(app: FastifyInstance, frontend: FrontendContext): void {
  const config = { isOnEveryPort: true, isOpen: frontend.config.metricsOpen, privilege: 'info' }
  app.get('/metrics', { config }, async (request, reply) => {
    const openFiles = await countOpenFiles()
    const { executor } = frontend
    const scrape = { frontend, status: executor.status(), measured: executor.measurements(), openFiles }
    const format = formatFor(request.headers.accept)
    return reply.type(contentType(format)).send(renderFamilies(families, scrape, format))
  })
}

/** The format that an Accept header requests. The default is Prometheus. */
function formatFor(accept: string | undefined): ExpositionFormat {
  return isPreferred(accept, 'application/openmetrics-text', 'text/plain') ? 'openmetrics' : 'prometheus'
}

function contentType(format: ExpositionFormat): string {
  return CONTENT_TYPES[format]
}

/**
 * Metrics exposition in the Prometheus text format 0.0.4, or in OpenMetrics 1.0.0 on request. The two differ in the
 * names of counter families and in the last line.
 */
function renderFamilies(families: readonly MetricFamily[], scrape: Scrape, format: ExpositionFormat): string {
  const lines: string[] = []
  for (const family of families) renderFamily(lines, family, scrape, format)
  if (format === 'openmetrics') lines.push('# EOF')
  return `${lines.join('\n')}\n`
}

/** A family without samples is left out. */
function renderFamily(lines: string[], family: MetricFamily, scrape: Scrape, format: ExpositionFormat): void {
  const samples: string[] = []
  if (family.type === 'histogram') {
    for (const [labels, histogram] of family.samples(scrape)) {
      renderHistogram(samples, family.name, labelText(family.labels, labels), histogram)
    }
  } else {
    for (const [labels, value] of family.samples(scrape)) {
      if (Number.isNaN(value)) continue
      samples.push(`${family.name}${braced(labelText(family.labels, labels))} ${numberText(value)}`)
    }
  }
  if (samples.length === 0) return
  const name = format === 'openmetrics' ? openMetricsName(family) : family.name
  lines.push(`# HELP ${name} ${escapeHelp(family.help)}`, `# TYPE ${name} ${family.type}`, ...samples)
}

/** In OpenMetrics, a counter family is named without the _total suffix of its samples. */
function openMetricsName({ type, name }: MetricFamily): string {
  return type === 'counter' ? name.replace(/_total$/, '') : name
}

function renderHistogram(samples: string[], name: string, labels: string, histogram: Histogram): void {
  const { bounds, counts, sum } = histogram
  const before = labels === '' ? '' : `${labels},`
  let count = 0
  counts.forEach((bucket, i) => {
    count += bucket
    const bound = i < bounds.length ? numberText(bounds[i] as number) : '+Inf'
    samples.push(`${name}_bucket{${before}le="${bound}"} ${count}`)
  })
  samples.push(`${name}_sum${braced(labels)} ${numberText(sum)}`, `${name}_count${braced(labels)} ${count}`)
}

function labelText(names: readonly string[], values: readonly string[]): string {
  return names.map((name, i) => `${name}="${escapeLabel(values[i] ?? '')}"`).join(',')
}

function braced(labels: string): string {
  return labels === '' ? '' : `{${labels}}`
}

function numberText(value: number): string {
  if (value === Number.POSITIVE_INFINITY) return '+Inf'
  return value === Number.NEGATIVE_INFINITY ? '-Inf' : String(value)
}

function escapeHelp(text: string): string {
  return text.replaceAll('\\', '\\\\').replaceAll('\n', '\\n')
}

function escapeLabel(text: string): string {
  return escapeHelp(text).replaceAll('"', '\\"')
}
