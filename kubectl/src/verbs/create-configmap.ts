import { configMapKind } from '@kubelab/api';
import { dataFlags, dataUsage, readDataFromFlags, toBase64Data } from '../data-sources.js';
import { failedTo } from '../errors.js';
import { type Verb, writeFlags } from '../session.js';

const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

export const createConfigMap: Verb = {
  name: 'create configmap|cm',
  usage: dataUsage,
  flags: [...dataFlags, ...writeFlags],
  async run(session) {
    const metadata = { name: session.newName() };
    const entries = await readDataFromFlags(session, 'ConfigMap');
    const isText = ([, bytes]: [string, Uint8Array]) =>
      encoder.encode(decoder.decode(bytes)).every((byte, index) => byte === bytes[index]);
    const texts = entries.filter(isText).map(([key, bytes]) => [key, decoder.decode(bytes)]);
    const data = texts.length === 0 ? undefined : Object.fromEntries(texts);
    const binaryData = toBase64Data(entries.filter((entry) => !isText(entry)));
    await session
      .create(configMapKind, { apiVersion: 'v1', kind: 'ConfigMap', metadata, data, binaryData })
      .catch(failedTo('create configmap:'));
  },
};
