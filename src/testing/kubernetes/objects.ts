/** Types for the fields of Kubernetes objects that tests read. */

export interface List<T> {
  readonly items: readonly T[]
}

interface Metadata {
  readonly name: string
  readonly uid: string
  readonly deletionTimestamp?: string
  readonly labels: Readonly<Record<string, string>>
}

export interface Pod {
  readonly metadata: Metadata
  readonly spec: {
    readonly containers: readonly [PodContainer]
    readonly volumes: readonly PodVolume[]
    readonly securityContext: { readonly runAsUser: number; readonly fsGroup: number }
    readonly terminationGracePeriodSeconds: number
  }
}

interface Probe {
  readonly httpGet: { readonly path: string; readonly port: string }
}

export interface PodContainer {
  readonly name: string
  readonly image: string
  /** Overrides the image's command. */
  readonly command?: readonly string[]
  readonly env?: readonly {
    readonly name: string
    readonly value?: string
    readonly valueFrom?: {
      readonly fieldRef?: { readonly fieldPath: string }
      readonly resourceFieldRef?: { readonly resource: string }
    }
  }[]
  readonly resources: Readonly<Record<'requests' | 'limits', { readonly memory: string }>>
  readonly volumeMounts: readonly {
    readonly name: string
    readonly mountPath: string
    readonly readOnly?: boolean
  }[]
  readonly ports?: readonly { readonly name: string; readonly containerPort: number }[]
  readonly startupProbe?: Probe
  readonly livenessProbe?: Probe
  /** Without a probe, the container is ready as soon as it runs. */
  readonly readinessProbe?: Probe
  readonly lifecycle?: { readonly preStop: { readonly exec: { readonly command: readonly string[] } } }
}

/** A volume with neither a claim nor a secret is an empty directory. */
export interface PodVolume {
  readonly name: string
  readonly persistentVolumeClaim?: { readonly claimName: string }
  readonly secret?: { readonly secretName: string; readonly defaultMode: number }
}

export interface EndpointSlice {
  readonly metadata: Metadata
  readonly endpoints:
    | readonly {
        readonly addresses: readonly string[]
        readonly hostname?: string
        readonly conditions: { readonly ready: boolean }
      }[]
    | null
  readonly ports: readonly { readonly name: string; readonly port: number }[] | null
}

interface Labelled {
  readonly matchLabels: Readonly<Record<string, string>>
}

export interface Service {
  readonly kind: 'Service'
  readonly metadata: Metadata
  readonly spec: {
    readonly clusterIP?: string
    readonly publishNotReadyAddresses?: boolean
    readonly selector: Readonly<Record<string, string>>
    readonly ports: readonly { readonly name: string; readonly port: number; readonly targetPort: string }[]
  }
}

export interface DisruptionBudget {
  readonly kind: 'PodDisruptionBudget'
  readonly metadata: Metadata
  readonly spec: { readonly selector: Labelled }
}

export interface StatefulSet {
  readonly kind: 'StatefulSet'
  readonly metadata: Metadata
  readonly spec: {
    readonly serviceName: string
    readonly replicas: number
    readonly selector: Labelled
    readonly template: Pick<Pod, 'metadata' | 'spec'>
    readonly volumeClaimTemplates: readonly { readonly metadata: Metadata }[]
  }
}
