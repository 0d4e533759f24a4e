import { isObject, type JsonObject } from '@kubelab/api/json';
import { missingFeatureNotes } from './model/nodes.js';
import { Age } from './parts.js';

/** Conditions that indicate a problem if they are True. */
const negativeConditions =
  /Pressure$|Failure|Failed|Unavailable|Unhealthy|Disruption|^Stalled|^Terminating|ScalingLimited|FailureTarget/;

/** Shows status.conditions of any kind, with their time and reason. */
export function ConditionList({ object }: { readonly object: JsonObject }) {
  const status = isObject(object.status) ? object.status : {};
  const conditions = Array.isArray(status.conditions) ? status.conditions.filter(isObject) : [];
  if (conditions.length === 0) return null;
  return (
    <ul class="o-conditions" aria-label="Conditions">
      {conditions.map((condition) => {
        const type = String(condition.type);
        const transitionAtMs = Date.parse(String(condition.lastTransitionTime));
        const details = [condition.reason, condition.message].filter(
          (part) => typeof part === 'string' && part !== '',
        );
        return (
          <li
            key={type}
            class={`badge ${badgeClassOf(type, String(condition.status))}`}
            title={details.join(': ')}
          >
            {type} {String(condition.status)}
            {Number.isNaN(transitionAtMs) ? null : (
              <span class="o-faint">
                {' for '}
                <Age sinceMs={transitionAtMs} />
              </span>
            )}
          </li>
        );
      })}
    </ul>
  );
}

function badgeClassOf(type: string, status: string): string {
  if (status === 'Unknown') return 'badge-warn';
  // These conditions only report that an optional feature is missing, so they get a neutral badge.
  if (missingFeatureNotes.has(type) && status === 'False') return '';
  const isHealthy = negativeConditions.test(type) ? status === 'False' : status === 'True';
  return isHealthy ? (negativeConditions.test(type) ? '' : 'badge-good') : 'badge-bad';
}
