/**
 * The hook that submits a dialog's change. A request is retried until a node answers, so Cancel must stop it. A node
 * may have received it by then, in which case the dialog stays open to say so.
 */
import { useEffect, useRef, useState } from 'preact/hooks'
import { KvorumError } from '../../client/link/error.ts'
import { trackChange } from '../cluster/api.ts'
import { carried } from '../cluster/boot.ts'
import { type Action, useAction } from './hooks.ts'
import { Observable } from './store.ts'

/** The failure of a change whose dialog is gone, or null. */
export const orphanedError = new Observable<unknown>(null)

/** A dialog that appears before any input was restored by a handover. It covers the page's notice, so repeats it. */
let carriedError = carried?.isUnsettled
  ? new KvorumError('UNREACHABLE', 'The console switched nodes during a change.', { outcome: 'unknown' })
  : null
for (const type of ['click', 'keydown'])
  addEventListener(type, () => (carriedError = null), { once: true, capture: true })

export interface DialogChange extends Omit<Action, 'run'> {
  /** The last attempt may have had an effect, which closing the dialog does not undo. */
  readonly isInDoubt: boolean
  /** `work` must pass the signal to each of its requests. */
  readonly run: (work: (signal: AbortSignal) => Promise<unknown>) => void
  /** Stops the running change, or closes the dialog if there is none. */
  readonly cancel: () => void
}

export function useChange(onClose: () => void): DialogChange {
  const { isBusy, error: lastError, run } = useAction()
  const [firstError, setFirstError] = useState(carriedError)
  const error = lastError ?? firstError
  const running = useRef<AbortController | null>(null)
  const isShown = useRef(true)
  useEffect(
    () => () => {
      isShown.current = false
    },
    [],
  )
  const submit = async (work: (signal: AbortSignal) => Promise<unknown>): Promise<void> => {
    const controller = new AbortController()
    const stop = (): void => controller.abort()
    running.current = controller
    setFirstError(null)
    // The browser's Back button leaves a dialog too.
    addEventListener('hashchange', stop)
    try {
      await trackChange(() => work(controller.signal))
      if (controller.signal.aborted) orphanedError.set('It was too late to cancel: the change was applied.')
    } catch (thrown) {
      const isStopped = thrown instanceof KvorumError && thrown.code === 'ABORTED'
      if (isStopped && thrown.outcome === 'none') return onClose()
      const failure = isStopped
        ? new KvorumError(thrown.code, 'Stopped, but a node may already have received the request.', thrown)
        : thrown
      if (!isShown.current) orphanedError.set(failure)
      throw failure
    } finally {
      running.current = null
      removeEventListener('hashchange', stop)
    }
  }
  return {
    ...{ isBusy, error },
    isInDoubt: error instanceof KvorumError && error.outcome !== 'none',
    run: (work) => run(() => submit(work)),
    cancel: () => (running.current === null ? onClose() : running.current.abort()),
  }
}

/** For a SELECT that has an effect. It is sent as a read, whose failure would otherwise claim that it had none. */
export function doubtIfUnanswered(error: unknown): never {
  if (!(error instanceof KvorumError) || !/^(ABORTED|TIMEOUT|UNREACHABLE)$/.test(error.code)) throw error
  throw new KvorumError(error.code, error.message, { outcome: 'unknown' })
}
