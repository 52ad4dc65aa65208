/** Routing by URL fragment, which is never sent to a server: `#/keys?key=cart:1`. */
import { Observable } from './store.ts'

export interface PageRoute {
  readonly page: string
  readonly params: Readonly<Record<string, string>>
}

type Params = Readonly<Record<string, string | undefined>>

export const route = new Observable(current())
addEventListener('hashchange', () => route.set(current()))

export function hrefOf(page: string, params: Params = {}): string {
  const given = Object.entries(params).filter((pair): pair is [string, string] => pair[1] !== undefined)
  return `#/${page}${given.length === 0 ? '' : `?${new URLSearchParams(given)}`}`.replaceAll('%3A', ':')
}

/** Returns a link to the current page with changed parameters. */
export function hrefWith(params: Params): string {
  return hrefOf(route.value.page, { ...route.value.params, ...params })
}

/** Changes parameters without adding a history entry. */
export function setParams(params: Params): void {
  history.replaceState(null, '', hrefWith(params))
  route.set(current())
}

function current(): PageRoute {
  const [, page = '', query = ''] = /^#\/(\w*)\??(.*)$/.exec(location.hash) ?? []
  return { page: page || 'overview', params: Object.fromEntries(new URLSearchParams(query)) }
}
