import { configMapKind } from '@kubelab/api';
import { dataFlags, dataUsage, readDataFromFlags, toBase64Data } from '../data-sources.js';
import { rethrowAsFailure } from '../errors.js';
import { type Verb, writeFlags } from '../session.js';

const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

export const createConfigMap: Verb = {
  name: 'create configmap|cm',
  usage: dataUsage,
  flags: [...dataFlags, ...writeFlags],
  async run(session) {
    const metadata = { name: session.newObjectName() };
    const entries = await readDataFromFlags(session, 'ConfigMap');
    const isValidUtf8 = ([, bytes]: [string, Uint8Array]) =>
      encoder.encode(decoder.decode(bytes)).every((byte, index) => byte === bytes[index]);
    const textEntries = entries.filter(isValidUtf8).map(([key, bytes]) => [key, decoder.decode(bytes)]);
    const data = textEntries.length === 0 ? undefined : Object.fromEntries(textEntries);
    const binaryData = toBase64Data(entries.filter((entry) => !isValidUtf8(entry)));
    await session
      .create(configMapKind, { apiVersion: 'v1', kind: 'ConfigMap', metadata, data, binaryData })
      .catch(rethrowAsFailure('create configmap:'));
  },
};
