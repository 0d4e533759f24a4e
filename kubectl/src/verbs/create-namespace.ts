import { namespaceKind } from '@kubelab/api';
import { type Verb, writeFlags } from '../session.js';

export const createNamespace: Verb = {
  name: 'create namespace|ns',
  usage: 'NAME',
  flags: writeFlags,
  run: async (session) => session.createNamed(namespaceKind, { spec: {}, status: {} }),
};
