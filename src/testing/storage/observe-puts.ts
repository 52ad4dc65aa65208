/** An observer of the records that are written to a store, for the oracles of simulations. */

import { putDecoded } from '../../engine/state/store.ts'
import type { Store } from '../../storage/lsm/types.ts'

/** `observe` is called after each record. It may keep the value. */
export function observePuts(store: Store, observe: Store['put']): void {
  const put = store.put.bind(store)
  const putHot = store.putHot.bind(store)
  const putBlock = store.putBlock.bind(store)
  store.put = (key, value) => {
    put(key, value)
    observe(key, value)
  }
  store.putHot = (key, value) => {
    putHot(key, value)
    observe(key, value)
  }
  store.putBlock = (block) => {
    putBlock(block)
    putDecoded({ put: (key, value) => observe(key, value && Buffer.from(value)) }, block)
  }
}
