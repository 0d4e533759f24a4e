import type { World } from '@kubelab/world';

/**
 * Creates the password of the user `admin` in Grafana and Jaeger, unless `folder` has one. Grafana reads the
 * file `password`, and Jaeger `htpasswd`. They run as different users, so the files are readable for all.
 * `folder` is a Docker volume, which other users of the host cannot open.
 */
export async function ensureMonitoringPassword({ disk, random }: World, folder: string): Promise<void> {
  if (await disk.exists(`${folder}/password`)) return;
  const password = Buffer.from(random.bytes(16)).toString('hex');
  await disk.writeFileAtomic(`${folder}/htpasswd`, `admin:${password}\n`, { mode: 0o644 });
  await disk.writeFileAtomic(`${folder}/password`, `${password}\n`, { mode: 0o644 });
}
