// Finds words in a guide's text, such as "scheduler" or "node-1", that name parts of the topology diagram, so
// that hovering over a word can highlight its box.

import { partsOfComponent, type Scene } from '../../model/scene.js';

const partsByWord = new Map(
  Object.entries({
    pod: 'pods',
    node: 'nodes',
    Service: 'services',
    kubectl: 'client',
    apiserver: 'apiserver',
    'cloud-controller-manager': 'cloud-controller-manager',
    'controller-manager': 'controller-manager',
    controller: 'controller-manager',
    scheduler: 'scheduler',
    kubelet: 'kubelet',
    'kube-proxy': 'kube-proxy',
    'DNS server': 'dns',
    store: 'etcd-raft',
    etcd: 'etcd-raft',
  }),
);
const instancePattern = /(?:node|apiserver|scheduler|controller-manager|etcd-raft|kube-proxy|dns)-\d+/;
const partNamePattern = new RegExp(
  `\\b(${instancePattern.source}|(?:${[...partsByWord.keys()].join('|')})s?)\\b`,
);

/**
 * Returns the part of the diagram that a word names, if that part is currently shown. A `Scene` lists the
 * diagram's shown and highlighted parts.
 */
export function findDiagramPart(word: string, { show, highlight = [] }: Scene): string | undefined {
  const objectPart = [...highlight, ...(show ?? [])].find((part) => part.endsWith(`/${word}`));
  if (objectPart !== undefined || partNamePattern.exec(word)?.[0] !== word) return objectPart;
  const part = word.startsWith('node-') ? `node/${word}` : (partsByWord.get(word.replace(/s$/, '')) ?? word);
  const candidateParts = part.startsWith('node')
    ? ['nodes', 'kubelet', 'kube-proxy']
    : partsOfComponent(part);
  const coversPart = (shownPart: string) =>
    candidateParts.includes(shownPart) || partsOfComponent(shownPart).includes(part);
  return show === undefined || show.some(coversPart) ? part : undefined;
}

/** Splits a text at the names of diagram parts. `part` is set only on the first mention of each part. */
export function splitAtPartNames(text: string, scene: Scene): { text: string; part: string | undefined }[] {
  const pieces = text.split(partNamePattern);
  const parts = pieces.map((piece) => findDiagramPart(piece, scene));
  return pieces.map((piece, index) => ({
    text: piece,
    part: parts.indexOf(parts[index]) === index ? parts[index] : undefined,
  }));
}
