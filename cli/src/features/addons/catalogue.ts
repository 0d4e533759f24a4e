import { type ConfigMap, type KubeObject, parseManifests } from '@kubelab/api';
import { type Disk, parseUserFile } from '@kubelab/world';
import { type AddonName, addonLabel, addonNamespace } from './contract.js';

interface Addon {
  readonly description: string;
  /**
   * The software builds that this add-on was tested with, instead of the official images. Absent if it was
   * never tested.
   */
  readonly ranWith?: string;
  /** ConfigMaps to generate: maps each name to the files that it contains, relative to deploy/. */
  readonly configMaps?: Readonly<Record<string, readonly string[]>>;
  readonly usesGatewayApi?: boolean;
  /** Printed below the add-on's URL. */
  readonly usageHint: string;
}

/** The add-ons that `kubelab addons enable` can install. Their manifests are in deploy/addons. */
export const addonCatalogue: Readonly<Record<AddonName, Addon>> = {
  prometheus: {
    description: 'metrics of apiservers, kubelets and annotated pods',
    ranWith: "conda-forge's Prometheus 2.34.0",
    usageHint:
      'Its /targets page lists what it scrapes. To add a pod, set the annotations prometheus.io/scrape and prometheus.io/port.',
  },
  grafana: {
    description: 'dashboards for the prometheus add-on',
    configMaps: {
      'grafana-provisioning': [
        'monitoring/grafana/provisioning/dashboards/kubelab.yml',
        'monitoring/grafana/provisioning/datasources/prometheus.yml',
      ],
      // Only these two dashboards are included, because a Prometheus pod cannot scrape the other components.
      'grafana-boards': [
        'monitoring/grafana/boards/kubelab-apiserver.json',
        'monitoring/grafana/boards/kubelab-nodes.json',
      ],
    },
    usageHint: 'Its dashboards are empty unless the prometheus add-on is also enabled.',
  },
  logs: {
    description: 'pod logs: syslog-ng on each node, and VictoriaLogs',
    ranWith: "Debian's syslog-ng 4.8.1 outside of a pod, and VictoriaLogs 1.26.0 built from its source",
    usageHint: 'Its /select/vmui page accepts queries such as: namespace:default error',
  },
  traefik: {
    description: 'the Gateway API, with a Gateway for all namespaces',
    ranWith: "conda-forge's Traefik 3.7.1",
    usesGatewayApi: true,
    usageHint: 'It serves HTTPRoutes with parentRefs: [{ name: traefik, namespace: kube-system }]',
  },
};

/** Returns an add-on's objects in the order in which they are applied. `root` is the package's folder. */
export async function readAddonObjects(disk: Disk, root: string, name: AddonName): Promise<KubeObject[]> {
  const readDeployFile = async <T>(path: string, parse: (text: string) => T) =>
    parseUserFile(`deploy/${path}`, await disk.readFile(`${root}/deploy/${path}`), parse);
  const configMaps: ConfigMap[] = [];
  for (const [configMapName, paths] of Object.entries(addonCatalogue[name].configMaps ?? {})) {
    const data: Record<string, string> = {};
    for (const path of paths)
      data[path.slice(path.lastIndexOf('/') + 1)] = await readDeployFile(path, String);
    const metadata = { name: configMapName, namespace: addonNamespace, labels: { [addonLabel]: name } };
    configMaps.push({ apiVersion: 'v1', kind: 'ConfigMap', metadata, data });
  }
  return [...configMaps, ...(await readDeployFile(`addons/${name}.yaml`, parseManifests))];
}
