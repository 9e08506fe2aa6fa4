import { type CSSVariablesResolver, createTheme } from '@mantine/core';

export const theme = createTheme({
  fontFamily: '"Inter Variable", system-ui, sans-serif',
  headings: { fontWeight: '650' },
  primaryColor: 'indigo',
  primaryShade: 7,
  defaultRadius: 'md',
  respectReducedMotion: true,
  colors: {
    dark: [
      '#e4e6eb',
      '#c4c8d1',
      '#a0a6b3',
      '#767c8a',
      '#343842',
      '#2b2f38',
      '#23262e',
      '#191b21',
      '#131519',
      '#0d0e11',
    ],
  },
  components: {
    Overlay: { defaultProps: { backgroundOpacity: 0.35 } },
    CloseButton: { defaultProps: { 'aria-label': 'Close' } },
  },
});

/** The background behind cards, and texts whose default colors have too little contrast for WCAG AA. */
export const colors: CSSVariablesResolver = () => ({
  variables: {},
  light: {
    '--mantine-color-dimmed': '#5c6470',
    '--mantine-color-error': '#c92a2a',
    '--mantine-color-orange-light-color': '#a8380b',
    '--mantine-color-teal-light-color': '#066649',
    '--app-well': '#f3f4f7',
  },
  dark: {
    '--mantine-color-error': '#ff8787',
    // The defaults are too loud for a whole alert.
    '--mantine-color-orange-light': '#40291a',
    '--mantine-color-red-light': '#402024',
    '--app-well': '#131519',
  },
});
