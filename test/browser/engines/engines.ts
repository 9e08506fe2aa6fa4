/** How Firefox and WebKit are started. Both send whatever is not for this machine to a proxy that refuses it. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ProgramName } from '../../servers/programs.ts';

export interface Profile {
  readonly folder: string;
  readonly isPrivate: boolean;
  readonly proxyPort: number;
}

export interface Engine {
  readonly program: ProgramName;
  /** The name that Linux gives to the processes of its pages. */
  readonly pageProcess: RegExp;
  /** @returns the arguments before the addresses of the tabs */
  prepare(profile: Profile): readonly string[];
}

const switchedOff = [
  'app.normandy.enabled',
  'app.update.auto',
  'browser.aboutwelcome.enabled',
  'browser.newtabpage.enabled',
  'browser.preonboarding.enabled',
  'browser.sessionstore.resume_from_crash',
  'browser.shell.checkDefaultBrowser',
  'datareporting.healthreport.uploadEnabled',
  'datareporting.policy.dataSubmissionEnabled',
  'network.captive-portal-service.enabled',
  'network.connectivity-service.enabled',
  'network.manage-offline-status',
  'network.proxy.allow_bypass',
  'network.proxy.failover_direct',
  'toolkit.telemetry.unified',
];

export const firefox: Engine = {
  program: 'firefox',
  pageProcess: /Web Co/,
  prepare({ folder, isPrivate, proxyPort }) {
    const preferences = {
      ...Object.fromEntries(switchedOff.map((name) => [name, false])),
      'browser.privatebrowsing.autostart': isPrivate,
      // For a thumbnail, Firefox loads a hidden copy of the page, which would take the tab's calls.
      'browser.pagethumbnails.capturing_disabled': true,
      'network.dns.disabled': true,
      'network.proxy.type': 1,
      'network.proxy.http': '127.0.0.1',
      'network.proxy.http_port': proxyPort,
      'network.proxy.ssl': '127.0.0.1',
      'network.proxy.ssl_port': proxyPort,
      // A killed browser would offer its safe mode.
      'toolkit.startup.max_resumed_crashes': -1,
    };
    const lines = Object.entries(preferences).map(([name, value]) => `user_pref("${name}", ${JSON.stringify(value)});`);
    writeFileSync(join(folder, 'user.js'), lines.join('\n'));
    return ['--no-remote', '--profile', folder];
  },
};

export const webKit: Engine = {
  program: 'MiniBrowser',
  pageProcess: /WebKitWebProc/,
  prepare: ({ isPrivate, proxyPort }) => [
    `--proxy=http://127.0.0.1:${proxyPort}`,
    '--ignore-host=127.0.0.1',
    ...(isPrivate ? ['--private'] : []),
  ],
};
