import '@fontsource-variable/inter';
import '@mantine/core/styles.css';
import '@mantine/notifications/styles.css';
import { MantineProvider } from '@mantine/core';
import { Notifications } from '@mantine/notifications';
import { StrictMode } from 'react';
import { createRoot } from 'react-dom/client';
import { Provider } from 'urql';
import { App } from './App.tsx';
import { urql } from './api/client.ts';
import { userId } from './api/session.ts';
import { colors, theme } from './theme.ts';
import { saveBeforeLeaving } from './views/common/leaving.ts';

const root = document.querySelector('#root');
if (root === null) throw new Error('index.html has no element with the id root');

if (userId !== undefined)
  void import('./api/descriptions.ts').then(({ sendStoredDescriptions }) => sendStoredDescriptions());

saveBeforeLeaving();
createRoot(root).render(
  <StrictMode>
    <MantineProvider theme={theme} cssVariablesResolver={colors} defaultColorScheme="auto">
      <Provider value={urql}>
        <Notifications />
        <App />
      </Provider>
    </MantineProvider>
  </StrictMode>,
);
