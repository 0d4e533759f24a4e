import type { Scenario } from '../../contract.js';
import { accessScenarios } from './access.js';
import { admissionScenarios } from './admission.js';
import { applyScenarios } from './apply.js';
import { auditScenarios } from './audit.js';
import { columnScenarios } from './columns.js';
import { customScenarios } from './custom.js';
import { customApplyScenarios } from './custom-apply.js';
import { expressionScenarios } from './expressions.js';
import { everyKindScenario } from './kinds.js';
import { readScenarios } from './reads.js';
import { signatureScenario } from './signatures.js';
import { writeScenarios } from './writes.js';

export const apiScenarios: readonly Scenario[] = [
  ...accessScenarios,
  ...admissionScenarios,
  ...applyScenarios,
  ...auditScenarios,
  ...columnScenarios,
  ...customScenarios,
  ...customApplyScenarios,
  ...readScenarios,
  ...writeScenarios,
  ...expressionScenarios,
  signatureScenario,
  everyKindScenario,
];
