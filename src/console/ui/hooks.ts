/** Hooks for loading data and running actions. They track progress and errors, and end with the page. */
import { useEffect, useRef, useState } from 'preact/hooks'
import { sleep } from '../../client/link/scope.ts'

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

/** `name` identifies what is loaded. With `everyMs`, it polls while the page is visible, until an error. */
export function useLoad<T>(name: string, load: (signal: AbortSignal) => Promise<T>, everyMs = 0): Loaded<T> {
  const [state, setState] = useState<{ name: string; value?: T; error?: unknown }>({ name })
  const [round, setRound] = useState(0)
  useTask(`${round} ${name}`, async (signal) => {
    try {
      do {
        const value = await load(signal)
        if (!signal.aborted) setState({ name, value })
        do await sleep(everyMs, signal)
        while (everyMs > 0 && document.hidden && !signal.aborted)
      } while (everyMs > 0 && !signal.aborted)
    } catch (error) {
      if (!signal.aborted) setState({ name, error })
    }
  })
  const { value, error = null } = state.name === name ? state : {}
  return { value, error, reload: () => setRound((last) => last + 1) }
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
