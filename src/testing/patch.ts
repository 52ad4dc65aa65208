/** Monkey patching of prototypes, for injected bugs. Each function returns one that restores the original. */

/** Replaces a method. */
export function patch<T extends object, K extends keyof T>(
  target: T,
  name: K,
  make: (original: T[K]) => T[K],
): () => void {
  const descriptor = Object.getOwnPropertyDescriptor(target, name)
  if (descriptor === undefined) throw new TypeError(`Nothing to patch: ${String(name)}`)
  Object.defineProperty(target, name, { ...descriptor, value: make(descriptor.value as T[K]) })
  return () => Object.defineProperty(target, name, descriptor)
}

type Method<F> = F extends (...args: infer Args) => infer Result ? { args: Args; result: Result } : never

/** An intercepted call: its receiver, and the original method bound to it. */
interface Call<T, F> {
  readonly self: T
  readonly original: F
}

/** Sends the calls of a method to `handler`. It allocates for each call, so measurements use `patch` directly. */
export function intercept<T extends object, K extends keyof T>(
  target: T,
  name: K,
  handler: (call: Call<T, T[K]>, ...args: Method<T[K]>['args']) => Method<T[K]>['result'],
): () => void {
  return patch(target, name, (method) => {
    return function (this: T, ...args: Method<T[K]>['args']) {
      return handler({ self: this, original: (method as () => unknown).bind(this) as T[K] }, ...args)
    } as T[K]
  })
}

/** Replaces a getter. */
export function patchGetter<T extends object, K extends keyof T>(
  target: T,
  name: K,
  read: (self: T, original: () => T[K]) => T[K],
): () => void {
  const descriptor = Object.getOwnPropertyDescriptor(target, name)
  const original = descriptor?.get
  if (descriptor === undefined || original === undefined) throw new TypeError(`No getter: ${String(name)}`)
  Object.defineProperty(target, name, {
    ...descriptor,
    get(this: T) {
      return read(this, () => original.call(this))
    },
  })
  return () => Object.defineProperty(target, name, descriptor)
}

/** Combines the undo functions of several patches. */
export function undoAll(...undos: readonly (() => void)[]): () => void {
  return () => {
    for (const undo of undos.toReversed()) undo()
  }
}
