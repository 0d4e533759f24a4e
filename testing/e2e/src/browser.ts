import { existsSync } from 'node:fs';
import { type Browser, chromium, type Page } from 'playwright-core';
import type { TestCluster } from './cluster.js';
import { reportRetry } from './report-retry.js';

/** Long enough for a view to appear on a busy machine. */
const waitTimeoutMs = 90_000;
const maxLoadAttempts = 5;
/**
 * Chromium aborts all requests with this error when an address of the host changes. Tests that run as root
 * cause such changes when their clusters start pods.
 */
const networkChangedError = 'net::ERR_NETWORK_CHANGED';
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
  for (let attempt = 1; ; attempt += 1) {
    const browser = await launchChromium();
    try {
      return await signIn(browser, cluster);
    } catch (error) {
      await browser.close();
      if (attempt === maxLoadAttempts || !String(error).includes(networkChangedError)) throw error;
      reportRetry('loading the dashboard', attempt, networkChangedError);
    }
  }
}

async function signIn(browser: Browser, cluster: Pick<TestCluster, 'kubelab'>): Promise<DashboardPage> {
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
  const networkChange = new Promise<never>((_resolve, reject) => {
    page.on('requestfailed', (request) => {
      if (request.failure()?.errorText === networkChangedError) reject(new Error(networkChangedError));
    });
  });
  await Promise.race([page.goto(signInLink).then(() => page.waitForSelector('.nav')), networkChange]);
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
