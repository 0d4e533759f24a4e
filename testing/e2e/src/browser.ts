import { existsSync } from 'node:fs';
import { type Browser, chromium, type Page } from 'playwright-core';
import type { TestCluster } from './cluster.js';

/** Long enough for a view to appear on a busy machine. */
const waitTimeoutMs = 90_000;
/** In order of preference. The headless shell has the same engine as Chromium, but uses less CPU. */
const chromiumPaths = [
  '/usr/bin/chromium-headless-shell',
  '/usr/bin/chromium',
  '/usr/bin/chromium-browser',
  '/usr/bin/google-chrome',
];

/**
 * The dashboard in Chromium, signed in with the link from `kubelab dashboard`. Records page errors and
 * requests to other hosts.
 */
export interface DashboardPage {
  readonly page: Page;
  /** URLs of requests to hosts other than the dashboard's. */
  readonly externalRequests: readonly string[];
  /** Uncaught exceptions, and violations of the page's Content Security Policy. */
  readonly errors: readonly string[];
  /** Opens a view by its URL fragment, for example `#/objects/pods`. */
  open(hash: string): Promise<void>;
  close(): Promise<void>;
}

export function launchChromium(): Promise<Browser> {
  return chromium.launch({
    executablePath: findChromium(),
    args: ['--no-sandbox', '--disable-gpu', '--disable-background-networking'],
  });
}

export async function openDashboard(cluster: Pick<TestCluster, 'kubelab'>): Promise<DashboardPage> {
  const browser = await launchChromium();
  // Turn animations off: Chromium draws them in software here, which is slow on a busy machine.
  const context = await browser.newContext({
    colorScheme: 'light',
    viewport: { width: 1440, height: 900 },
    reducedMotion: 'reduce',
  });
  const page = await context.newPage();
  page.setDefaultTimeout(waitTimeoutMs);
  const signInLink = (await cluster.kubelab('dashboard')).trim();
  const { host, origin } = new URL(signInLink);
  const externalRequests: string[] = [];
  const errors: string[] = [];
  page.on('request', (request) => {
    const url = new URL(request.url());
    if (url.host !== host && url.protocol !== 'blob:') externalRequests.push(request.url());
  });
  page.on('pageerror', (error) => errors.push(error.message));
  page.on('console', (message) => {
    if (/Content Security Policy/.test(message.text())) errors.push(message.text());
  });
  await page.goto(signInLink);
  await page.waitForSelector('.nav');
  return {
    page,
    externalRequests,
    errors,
    open: async (hash) => {
      await page.goto(`${origin}/${hash}`);
    },
    close: () => browser.close(),
  };
}

/** Path of Chromium: KUBELAB_CHROMIUM, or the one that `apt-get install chromium` installs. */
function findChromium(): string {
  const path = process.env.KUBELAB_CHROMIUM ?? chromiumPaths.find((candidate) => existsSync(candidate));
  if (path === undefined)
    throw new Error('no Chromium is on this machine; install one (apt-get install chromium)');
  return path;
}
