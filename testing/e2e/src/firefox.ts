import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/**
 * Opens a page of a test's server in Debian's firefox-esr, or in KUBELAB_FIREFOX. Playwright cannot control
 * this Firefox, so the page must report its results to the test server. To keep Firefox's background services
 * offline, DNS is disabled and the test server is set as the proxy.
 */
export async function openInFirefox(url: string): Promise<{ close(): Promise<void> }> {
  const { hostname, port } = new URL(url);
  const preferences = {
    'network.proxy.type': 1,
    'network.proxy.http': hostname,
    'network.proxy.http_port': Number(port),
    'network.proxy.ssl': hostname,
    'network.proxy.ssl_port': Number(port),
    'network.proxy.failover_direct': false,
    'network.proxy.allow_bypass': false,
    'network.dns.disabled': true,
    'network.trr.mode': 5,
    'network.captive-portal-service.enabled': false,
    'network.connectivity-service.enabled': false,
    'app.normandy.enabled': false,
    'browser.aboutwelcome.enabled': false,
    'browser.newtabpage.enabled': false,
    'browser.region.network.url': '',
    'browser.safebrowsing.malware.enabled': false,
    'browser.safebrowsing.phishing.enabled': false,
    'browser.startup.homepage_override.mstone': 'ignore',
    'datareporting.policy.dataSubmissionEnabled': false,
    'datareporting.healthreport.uploadEnabled': false,
    'dom.push.connection.enabled': false,
    'extensions.update.enabled': false,
    'ui.prefersReducedMotion': 1,
  };
  const profileFolder = await mkdtemp(join(tmpdir(), 'kubelab-firefox-'));
  const preferenceLines = Object.entries(preferences).map(
    ([name, value]) => `user_pref("${name}", ${JSON.stringify(value)});\n`,
  );
  await writeFile(join(profileFolder, 'user.js'), preferenceLines.join(''));
  const firefox = spawn(
    process.env.KUBELAB_FIREFOX ?? 'firefox-esr',
    ['--headless', '--no-remote', '--profile', profileFolder, url],
    {
      env: { PATH: process.env.PATH, HOME: profileFolder, MOZ_CRASHREPORTER_DISABLE: '1' },
      stdio: 'ignore',
    },
  );
  await once(firefox, 'spawn');
  const exited = once(firefox, 'exit');
  return {
    close: async () => {
      firefox.kill('SIGKILL');
      await exited;
      await rm(profileFolder, { recursive: true, force: true, maxRetries: 10 });
    },
  };
}
