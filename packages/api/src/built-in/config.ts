// The API behavior and `kubectl get` columns of ConfigMaps and Secrets.

import type { ConfigMap, Secret } from '../generated/types.js';
import { ageColumn, column, nameColumn } from '../printing/column.js';
import { configMapValidator, secretValidator } from '../validate/cluster/config.js';
import { secretWarner } from '../warnings/cluster.js';
import type { BuiltInKind } from './contract.js';

const countKeys = (value: object | undefined) => Object.keys(value ?? {}).length;

export const configMap: BuiltInKind = {
  apiVersion: 'v1',
  kind: 'ConfigMap',
  shortNames: ['cm'],
  validator: configMapValidator,
  columns: [
    nameColumn,
    column<ConfigMap>('Data', (object) => countKeys(object.data) + countKeys(object.binaryData)),
    ageColumn,
  ],
};

export const secret: BuiltInKind = {
  apiVersion: 'v1',
  kind: 'Secret',
  validator: secretValidator,
  warner: secretWarner,
  columns: [
    nameColumn,
    column<Secret>('Type', ({ type }) => type ?? ''),
    column<Secret>('Data', (object) => countKeys(object.data)),
    ageColumn,
  ],
};
