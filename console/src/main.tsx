import './app/mantine.css';
import '@mantine/notifications/styles.css';
import './app/global.css';
import font from '@fontsource-variable/inter/files/inter-latin-wght-normal.woff2';
import { StrictMode } from 'react';
import { preload } from 'react-dom';
import { createRoot } from 'react-dom/client';
import { nonce } from './api/served.ts';
import { App } from './app/app.tsx';

// The scroll lock of dialogs looks for the nonce of its style element under this name.
Object.assign(window, { __webpack_nonce__: nonce });

preload(font, { as: 'font' });

const root = document.querySelector('#root');
if (root === null) throw new Error('index.html has no element with the id root');

createRoot(root).render(
  <StrictMode>
    <App />
  </StrictMode>,
);
