import { createHash } from 'node:crypto';
import { type KubeObject, parseManifests } from '@kubelab/api';
import type { Http } from '@kubelab/registry';
import { UsageError } from '@kubelab/terminal';
import { parseUserFile } from '@kubelab/world';
import { isCrd } from 'kubelab/for-commands';

/*
 * Downloads and verifies the Gateway API CRDs for the traefik add-on. kubelab ships only their checksums.
 * `release` must match the Gateway API version that the pinned Traefik is built with.
 */
const group = 'gateway.networking.k8s.io';
const release = 'v1.5.1';
const folderUrl = `https://raw.githubusercontent.com/kubernetes-sigs/gateway-api/${release}/config/crd/standard`;
const bundleUrl = `https://github.com/kubernetes-sigs/gateway-api/releases/download/${release}/standard-install.yaml`;
const remedy = `Download ${bundleUrl} and pass it with --definitions FILE`;
const fileBytesMax = 2 ** 20;

/** The SHA-256 of each CRD that Traefik watches, by its name. */
const checksums: Readonly<Record<string, string>> = {
  [`gatewayclasses.${group}`]: '234ad4b2757ee1b3596a4187bb98df071c5bbdd9e1806f692f2dbf8387e6bef4',
  [`gateways.${group}`]: '7416e8300eb4d8c0a71a23445609075bbacbe8bc80104584b019cfe1ebe77c31',
  [`httproutes.${group}`]: '682203b109baecb18d38073a578f7bc2c17d22fe9b0c27bf030850abe014c370',
  [`grpcroutes.${group}`]: '979f4125d44d3df24659ba00d1d04ff8e76c45423193e8aae82dd5810d7827df',
  [`tlsroutes.${group}`]: '818e4827c469a40e2527a2851591e656782c50fea8dd44812c900d219da09345',
  [`referencegrants.${group}`]: 'a8902c486eed0b7339f5bb8a476ccaba0918eb038048402bdc01cbb69b0fbb51',
  [`backendtlspolicies.${group}`]: '9b8818172153d72f9c84032db0be0a4a657277d13f5bbc22226ad9481ff57971',
};

export const gatewayCrdNames = Object.keys(checksums);

/** Downloads one of `gatewayCrdNames`. Rejects with UsageError unless the file has its pinned checksum. */
export async function downloadCrd(http: Http, name: string): Promise<KubeObject[]> {
  const url = new URL(`${folderUrl}/${group}_${name.split('.')[0]}.yaml`);
  const downloadError = (cause: string) =>
    new UsageError(`cannot download the Gateway API CRDs from ${url.host}: ${cause}. ${remedy}`);
  const bytes = await fetchBody(http, url).catch((error: Error) =>
    Promise.reject(downloadError(error.message)),
  );
  if (createHash('sha256').update(bytes).digest('hex') !== checksums[name])
    throw downloadError(`${name} does not have the checksum of ${release}`);
  return parseUserFile(url.href, bytes, parseManifests);
}

async function fetchBody(http: Http, url: URL): Promise<Uint8Array> {
  const { status, body, discard } = await http.send({ method: 'GET', url, headers: {} });
  try {
    if (status !== 200) throw new Error(`HTTP status ${status}`);
    let bytes = Buffer.alloc(0);
    for await (const chunk of body) {
      bytes = Buffer.concat([bytes, chunk]);
      if (bytes.length > fileBytesMax) throw new Error('the file is larger than 1 MiB');
    }
    return bytes;
  } finally {
    discard();
  }
}

/** Returns the named CRDs among the objects of a user's file. Throws UsageError if one is absent. */
export function selectCrds(objects: readonly KubeObject[], crdNames: readonly string[]): KubeObject[] {
  return crdNames.map((name) => {
    const crd = objects.find((object) => isCrd(object) && object.metadata.name === name);
    if (crd === undefined) throw new UsageError(`the file does not contain the CRD ${name}. ${remedy}`);
    return crd;
  });
}
