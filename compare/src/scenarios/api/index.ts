import type { Scenario } from '../../contract.js';
import { accessScenarios } from './access.js';
import { admissionScenarios } from './admission.js';
import { applyScenarios } from './apply.js';
import { auditScenarios } from './audit.js';
import { columnScenarios } from './columns.js';
import { customScenarios } from './custom.js';
import { readScenarios } from './reads.js';
import { writeScenarios } from './writes.js';

export const apiScenarios: readonly Scenario[] = [{name:'api-tmp',alone:true,run:async(s)=>{await s.request({path:'/metrics'});await s.request({path:'/metrics/slis'});await s.request({path:'/livez?verbose'});await s.request({path:'/readyz?verbose'})}},...accessScenarios, ...admissionScenarios, ...applyScenarios, ...auditScenarios, ...columnScenarios, ...customScenarios, ...readScenarios, ...writeScenarios];
