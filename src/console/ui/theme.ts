/** The light or dark theme. It follows the system until the user chooses. Nothing else uses browser storage. */

const STORED = 'kvorum-theme'
const { dataset } = document.documentElement

try {
  dataset.theme = localStorage.getItem(STORED) ?? ''
} catch {
  // Storage is disabled.
}

export function switchTheme(): void {
  const system = matchMedia('(prefers-color-scheme: dark)').matches ? 'dark' : 'light'
  const next = (dataset.theme || system) === 'dark' ? 'light' : 'dark'
  dataset.theme = next === system ? '' : next
  try {
    localStorage.setItem(STORED, dataset.theme)
  } catch {
    // The choice then lasts only for this page.
  }
}
