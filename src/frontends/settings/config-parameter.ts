/** The definition of a CONFIG parameter: how it is read, and whether and how it can change. */
import type { SettingName } from '../../engine/cluster/settings.ts'
import type { FrontendContext } from '../context.ts'

/** A parameter changes on this node, in the replicated state, or not at all. */
export type ConfigChange =
  | {
      readonly kind: 'here'
      /** Returns the error for an invalid value, or null. It has no effect: apply() runs once all are valid. */
      readonly check: (value: string) => string | null
      readonly apply: (frontend: FrontendContext, value: string) => void
      /**
       * For CONFIG REWRITE: the startup flag without its dashes, and its current value. If the flag is null, the change
       * lasts only until the process exits.
       */
      readonly flag: string | null
      /** The value is only stored and shown. */
      readonly hasNoEffect?: boolean
      readonly setting: (frontend: FrontendContext) => string | number
    }
  | {
      readonly kind: 'cluster'
      readonly setting: SettingName
      readonly check: (value: string) => string | null
      /** The value as the engine reads it. */
      readonly canonical: (value: string) => string
      /** The setting limits the keys of all users. It also has a startup flag, which CONFIG REWRITE saves. */
      readonly isCacheSetting?: boolean
    }
  | {
      readonly kind: 'refused'
      readonly why: string
      /** Redis' error text, if the parameter is immutable there too. */
      readonly literal: string | null
      /** Whether the parameter already has this value, so that setting it succeeds. */
      readonly isAlready: (frontend: FrontendContext, value: string) => boolean
    }

export interface ConfigParameter {
  readonly name: string
  /** `shard` is that of a Redis Cluster port. */
  readonly get: (frontend: FrontendContext, shard?: number) => string
  readonly change: ConfigChange
}
