/** Hooks for loading data and running actions. They track progress and errors, and end with the page. */
import { useEffect, useRef, useState } from 'preact/hooks'
import { KvorumError } from '../../client/link/error.ts'
import { sleep } from '../../client/link/scope.ts'
import { view } from '../cluster/monitor.ts'
import { outageOf } from '../model/cluster-view.ts'

const RETRY_MS = 2_000
/** An election takes less than this, and is not worth a message. */
const PATIENCE_MS = 2_000

/** Restarts `task` whenever `name` changes. The signal cancels it. */
export function useTask(name: string, task: (signal: AbortSignal) => unknown): void {
  useEffect(() => {
    const controller = new AbortController()
    void task(controller.signal)
    return () => controller.abort()
  }, [name])
}

export interface Loaded<T> {
  /** undefined until loaded. The old value is kept during a reload. */
  readonly value: T | undefined
  readonly error: unknown
  readonly reload: () => void
}

/**
 * `name` identifies what is loaded. With `everyMs`, it polls while the page is visible, also after an error. Without
 * it, only an error that may pass is retried.
 */
export function useLoad<T>(name: string, load: (signal: AbortSignal) => Promise<T>, everyMs = 0): Loaded<T> {
  const [state, setState] = useState<{ name: string; value?: T; error?: unknown }>({ name })
  const [round, setRound] = useState(0)
  useTask(`${round} ${name}`, async (signal) => {
    const show = (result: Omit<typeof state, 'name'>): void => {
      if (!signal.aborted) setState({ name, ...result })
    }
    while (!signal.aborted) {
      let pauseMs = everyMs
      // What a poll has shown must not pass for the present while the next one waits.
      const stop = everyMs > 0 ? watchOutage((outage) => outage !== null && show({ error: outage })) : null
      try {
        show({ value: await load(signal) })
      } catch (error) {
        show({ error })
        if (error instanceof KvorumError && error.retryable) pauseMs = RETRY_MS
      }
      stop?.()
      if (pauseMs === 0) return
      do await sleep(pauseMs, signal)
      while (document.hidden && !signal.aborted)
    }
  })
  const { value, error = null } = state.name === name ? state : {}
  return { value, error, reload: () => setRound((last) => last + 1) }
}

/** For a component that is shown while it waits for the node: the reason, once the wait is long and one is known. */
export function useOutage(): string | null {
  const [outage, setOutage] = useState<string | null>(null)
  useEffect(() => watchOutage(setOutage), [])
  return outage
}

/** Returns a function that stops it. */
function watchOutage(report: (outage: string | null) => void): () => void {
  const fromMs = Date.now() + PATIENCE_MS
  return view.listen(() => Date.now() >= fromMs && report(outageOf(view.value)))
}

export interface Action {
  readonly isBusy: boolean
  readonly error: unknown
  /** Does nothing while the previous action is still running. */
  readonly run: (work: () => Promise<unknown>) => void
}

export function useAction(): Action {
  const [state, setState] = useState<Omit<Action, 'run'>>({ isBusy: false, error: null })
  const isRunning = useRef(false)
  const run = async (work: () => Promise<unknown>): Promise<void> => {
    if (isRunning.current) return
    isRunning.current = true
    setState({ isBusy: true, error: null })
    let error: unknown = null
    try {
      await work()
    } catch (thrown) {
      error = thrown
    }
    isRunning.current = false
    setState({ isBusy: false, error })
  }
  return { ...state, run }
}

/** Renders again every second, for countdowns. */
export function useNow(): number {
  const [, render] = useState({})
  useEffect(() => {
    const timer = setInterval(() => render({}), 1_000)
    return () => clearInterval(timer)
  }, [])
  return Date.now()
}
