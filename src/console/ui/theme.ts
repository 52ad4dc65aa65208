/** Light or dark: as the system has it, until somebody chooses. Nothing else is kept in storage. */

const STORED = 'kvorum-theme'
const { dataset } = document.documentElement

try {
  dataset.theme = localStorage.getItem(STORED) ?? ''
} catch {
  // Storage is switched off.
}

export function switchTheme(): void {
  const system = matchMedia('(prefers-color-scheme: dark)').matches ? 'dark' : 'light'
  const next = (dataset.theme || system) === 'dark' ? 'light' : 'dark'
  dataset.theme = next === system ? '' : next
  try {
    localStorage.setItem(STORED, dataset.theme)
  } catch {
    // It holds for this page.
  }
}
