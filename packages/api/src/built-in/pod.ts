// Defines the Pod and PodTemplate kinds: their names, validation and `kubectl get` columns.

import type { Pod, PodTemplate } from '../generated/types.js';
import {
  ageColumn,
  column,
  containerFieldText,
  nameColumn,
  noneText,
  selectorText,
  wideOnly,
} from '../printing/column.js';
import { readinessGatesText, readyText, restartsText, statusText } from '../printing/pod-status.js';
import { podTemplateValidator, podValidator } from '../validate/pod/pod.js';
import { podTemplateWarner, podWarner } from '../warnings/workloads.js';
import type { BuiltInKind } from './contract.js';

export const pod: BuiltInKind = {
  apiVersion: 'v1',
  kind: 'Pod',
  shortNames: ['po'],
  categories: ['all'],
  hasGeneration: true,
  returnsDeleted: true,
  validator: podValidator,
  warner: podWarner,
  columns: [
    nameColumn,
    column<Pod>('Ready', readyText),
    column<Pod>('Status', statusText),
    column<Pod>('Restarts', restartsText),
    ageColumn,
    column<Pod>(
      'IP',
      (object) => object.status?.podIPs?.[0]?.ip ?? object.status?.podIP ?? noneText,
      wideOnly,
    ),
    column<Pod>('Node', (object) => object.spec?.nodeName ?? noneText, wideOnly),
    column<Pod>('Nominated Node', (object) => object.status?.nominatedNodeName ?? noneText, wideOnly),
    column<Pod>('Readiness Gates', readinessGatesText, wideOnly),
  ],
};

export const podTemplate: BuiltInKind = {
  apiVersion: 'v1',
  kind: 'PodTemplate',
  hasGeneration: true,
  returnsDeleted: true,
  validator: podTemplateValidator,
  warner: podTemplateWarner,
  columns: [
    nameColumn,
    column<PodTemplate>('Containers', ({ template }) => containerFieldText(template?.spec, 'name')),
    column<PodTemplate>('Images', ({ template }) => containerFieldText(template?.spec, 'image')),
    column<PodTemplate>('Pod Labels', ({ template }) =>
      selectorText({ matchLabels: template?.metadata?.labels ?? {} }),
    ),
  ],
};
