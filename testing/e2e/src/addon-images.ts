import { realpathSync } from 'node:fs';
import { join } from 'node:path';
import { ensureCached, fetchFromCondaForge } from './foreign-clients.js';
import { writeOciLayout } from './machine-images.js';

const fetchProgram = async (name: string, version: string) =>
  realpathSync(join(await fetchFromCondaForge(`${name}=${version}`), 'bin', name));

/**
 * Returns an OCI image layout with conda-forge's Prometheus and Traefik, under the names that the add-ons
 * pin, and with the users and paths of the official images.
 */
export function buildAddonImages(): Promise<string> {
  return ensureCached('addon-images-3.5.0-3.7.1', async (folder) => {
    const prometheus = await fetchProgram('prometheus', '2.34.0');
    const traefik = await fetchProgram('traefik', '3.7.1');
    writeOciLayout(folder, {
      // conda-forge has no newer Prometheus, so 2.34 stands in for the pinned version.
      'docker.io/prom/prometheus:v3.5.0': {
        programs: [prometheus],
        files: { 'etc/passwd': 'nobody:x:65534:65534::/:/bin/false\n' },
        links: { 'bin/prometheus': prometheus },
        config: {
          User: 'nobody',
          Entrypoint: ['/bin/prometheus'],
          WorkingDir: '/prometheus',
          Volumes: { '/prometheus': {} },
        },
      },
      // The official entrypoint is a script that passes arguments which begin with a dash to this program.
      'docker.io/library/traefik:v3.7.1': {
        // /bin/sh brings in the dynamic loader. Traefik needs it, but ldd does not list it for this build.
        programs: [traefik, '/bin/sh'],
        links: { 'usr/local/bin/traefik': traefik },
        config: { Entrypoint: ['/usr/local/bin/traefik'] },
      },
    });
  });
}
