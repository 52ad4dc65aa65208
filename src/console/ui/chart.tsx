/** A live line chart. Its legend shows the newest values, or those under the pointer. */
import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import uPlot from 'uplot'
import type { ChartPoint } from '../cluster/boot.ts'
import { timeOfDay } from '../text/format.ts'
import { Card, Text } from './parts.tsx'

/** Legible in both themes, and distinguishable with most kinds of colour blindness. */
const COLOURS = ['#5b7cfa', '#e8912d', '#22a699', '#c766d6', '#e0607e', '#8a9a2b', '#8792a6']
const GRID = '#8792a626'
const HEIGHT = 132
const SECONDS_MIN = 30

export interface ChartSeries {
  /** The series name in a point's values. */
  readonly name: string
  readonly label: string
}

interface ChartProps {
  readonly title: string
  readonly unit: string
  readonly lines: readonly ChartSeries[]
  readonly points: readonly ChartPoint[]
  readonly format: (value: number | undefined) => string
  /** The allowed axis steps, for whole numbers or powers of two. */
  readonly steps?: readonly number[]
}

export function Chart({ title, unit, lines, points, format, steps }: ChartProps) {
  const box = useRef<HTMLDivElement>(null)
  const plot = useRef<uPlot | null>(null)
  const [pointed, setPointed] = useState<number | null>(null)
  useLayoutEffect(() => {
    const element = box.current as HTMLDivElement
    const made = new uPlot(optionsOf(element, { lines, format, steps }, setPointed), [[]], element)
    const observer = new ResizeObserver(() => made.setSize({ width: element.clientWidth, height: HEIGHT }))
    observer.observe(element)
    plot.current = made
    return () => {
      observer.disconnect()
      made.destroy()
    }
  }, [lines.map(({ name }) => name).join('\n')])
  useLayoutEffect(() => {
    const series = lines.map(({ name }) => points.map(({ values }) => values[name] ?? null))
    plot.current?.setData([points.map(({ atMs }) => atMs / 1_000), ...series])
  }, [points, lines])
  const point = points.at(pointed ?? -1)
  return (
    <Card title={title} aside={<small>{pointed !== null && point ? timeOfDay(point.atMs) : unit}</small>}>
      <div class="plot" ref={box} role="img" aria-label={`${title} over the last few minutes`} />
      <ul class="legend">
        {lines.map(({ name, label }, at) => (
          <li key={name}>
            <i style={{ background: colourOf(at) }} />
            <Text of={label} /> <b>{format(point?.values[name])}</b>
          </li>
        ))}
      </ul>
    </Card>
  )
}

function colourOf(at: number): string {
  return COLOURS[at % COLOURS.length] as string
}

function optionsOf(
  element: HTMLElement,
  { lines, format, steps }: Pick<ChartProps, 'lines' | 'format'> & { steps: ChartProps['steps'] },
  onPoint: (at: number | null) => void,
): uPlot.Options {
  const style = getComputedStyle(element)
  // Evaluated at each redraw, because the theme may have changed.
  const axis = { stroke: () => style.color, font: `10.5px ${style.fontFamily}`, ticks: { show: false } }
  const grid = { stroke: GRID, width: 1 }
  const across: uPlot.Axis = { ...axis, size: 22, gap: 6, space: 84, grid: { show: false } }
  const up: uPlot.Axis = { ...axis, size: 60, gap: 6, space: 26, grid, ...(steps && { incrs: [...steps] }) }
  return {
    ...{ width: element.clientWidth, height: HEIGHT, padding: [8, 26, 0, 0], legend: { show: false } },
    cursor: { y: false, drag: { x: false }, points: { size: 6 } },
    hooks: { setCursor: [({ cursor }) => onPoint(cursor.idx ?? null)] },
    scales: {
      x: { range: ({ data: [times] }) => timeRange(times[0], times[times.length - 1]) },
      y: { range: (_plot, _min, max) => [0, max > 0 ? max * 1.15 : 1] },
    },
    axes: [
      { ...across, values: (_plot, ticks) => ticks.map((seconds) => timeOfDay(seconds * 1_000)) },
      { ...up, values: (_plot, ticks) => ticks.map((tick) => (tick === 0 ? '0' : format(tick))) },
    ],
    series: [
      {},
      ...lines.map((_, at) => ({
        stroke: colourOf(at),
        width: 1.5,
        points: { size: 3, space: 0, filter: isolatedPoints },
      })),
    ],
  }
}

function timeRange(first: number | undefined, last = Date.now() / 1_000): [number, number] {
  return [Math.min(first ?? last, last - SECONDS_MIN), last]
}

/** A value without neighbours has no line, and gets a dot. */
function isolatedPoints({ data }: uPlot, series: number): number[] {
  const values = Array.from<number | null | undefined>(data[series] ?? [])
  return values.flatMap((value, at) =>
    value != null && (values[at - 1] ?? values[at + 1]) == null ? [at] : [],
  )
}
