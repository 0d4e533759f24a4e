import type { FaultField, FaultKind } from '@kubelab/chaos';
import { FaultError, parseFault } from '@kubelab/chaos';
import { roleTargets } from '@kubelab/chaos/components';
import { useSignal } from '@preact/signals';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { ApiError } from '../../api.js';
import {
  buildFault,
  explainRefusal,
  faultChoices,
  faultGroupOf,
  faultGroups,
  withExistingInstances,
} from '../../model/fault-fields.js';
import { route } from '../../router.js';
import { Checkbox } from '../../ui/checkbox.js';
import { Notice } from '../../ui/notice.js';
import { components } from '../live.js';
import { chaosError, requestFault } from './chaos.js';
import { chaosMessage } from './chaos-message.js';

/**
 * The form for injecting faults. It remembers the input for each kind of fault. A URL such as
 * `#/chaos?kind=disk&target=etcd-raft-0` fills it in.
 */
export function FaultForm() {
  const queryValues = Object.fromEntries(route.peek().query);
  const kind = useSignal(
    (faultChoices.find((option) => option.kind === queryValues.kind) ?? faultChoices[0])?.kind ?? 'kill',
  );
  const inputs = useSignal<Readonly<Record<string, string>>>(
    Object.fromEntries(Object.entries(queryValues).map(([name, text]) => [`${kind.peek()}.${name}`, text])),
  );
  const isSubmitting = useSignal(false);
  const refusal = useSignal('');
  const choice = faultChoices.find((option) => option.kind === kind.value);
  if (choice === undefined) return null;
  const componentNames = components.value.map(({ name }) => name);
  const inputKey = (name: string) => `${choice.kind}.${name}`;
  const getFieldValue = ({ name, initialValue }: FaultField) =>
    inputs.value[inputKey(name)] ?? withExistingInstances(initialValue, componentNames);
  const setFieldValue = (name: string, text: string) => {
    inputs.value = { ...inputs.value, [inputKey(name)]: text };
  };
  const [effect = ''] = choice.fields.filter(({ name }) => name === 'effect').map(getFieldValue);
  const visibleFields = choice.fields.filter(
    ({ shownForEffects }) => shownForEffects?.includes(effect) ?? true,
  );
  const collectValues = () =>
    Object.fromEntries(visibleFields.map((field) => [field.name, getFieldValue(field)]));
  const submit = async (event: Event) => {
    event.preventDefault();
    isSubmitting.value = true;
    refusal.value = '';
    try {
      const fault = parseFault(buildFault(choice.kind, collectValues()));
      await requestFault(fault, choice.submitButtonLabel(collectValues()));
    } catch (error) {
      if (!(error instanceof FaultError || error instanceof ApiError || error instanceof TypeError))
        throw error;
      chaosMessage.value = '';
      refusal.value = explainRefusal(choice.kind, error.message);
    } finally {
      isSubmitting.value = false;
    }
  };
  const selectKind = (chosen: FaultKind) => {
    kind.value = chosen;
    refusal.value = '';
  };
  return (
    <section class="card" aria-label="Break something">
      <div class="card-head">
        <h2>Break something</h2>
      </div>
      <form class="card-body fault-form" onSubmit={(event) => void submit(event)}>
        <KindSelector selectedKind={choice.kind} onSelect={selectKind} />
        <p class="muted">{choice.description}</p>
        <div class="fault-fields" data-kind={choice.kind}>
          {visibleFields.map((field) => (
            <Field
              key={inputKey(field.name)}
              field={field}
              value={getFieldValue(field)}
              onChange={(text) => setFieldValue(field.name, text)}
            />
          ))}
        </div>
        <button
          type="submit"
          class="button button-primary button-danger fault-submit"
          disabled={isSubmitting.value || chaosError.value !== ''}
        >
          {choice.submitButtonLabel(collectValues())}
        </button>
        {refusal.value === '' ? null : <Refusal text={refusal.value} />}
      </form>
    </section>
  );
}

function Refusal({ text }: { readonly text: string }) {
  const element = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => void element.current?.scrollIntoView({ block: 'nearest' }), [text]);
  return (
    <div ref={element}>
      <Notice tone="bad" title="The fault was not injected">
        {text}
      </Notice>
    </div>
  );
}

function KindSelector(props: {
  readonly selectedKind: FaultKind;
  readonly onSelect: (kind: FaultKind) => void;
}) {
  return (
    <div class="fault-kinds">
      {faultGroups.map((group) => (
        <div key={group}>
          <span class="muted" aria-hidden="true">
            {group}
          </span>
          <fieldset class="segments" aria-label={`Kind of fault: ${group}`}>
            {faultChoices
              .filter(({ kind }) => faultGroupOf[kind] === group)
              .map(({ kind, title }) => (
                <button
                  type="button"
                  key={kind}
                  aria-pressed={kind === props.selectedKind}
                  onClick={() => props.onSelect(kind)}
                >
                  {title}
                </button>
              ))}
          </fieldset>
        </div>
      ))}
    </div>
  );
}

function Field(props: {
  readonly field: FaultField;
  readonly value: string;
  readonly onChange: (text: string) => void;
}) {
  const { field, value, onChange } = props;
  const { type, label, hint } = field;
  if (type === 'flag')
    return <Checkbox label={label} checked={value === 'true'} onChange={(isOn) => onChange(String(isOn))} />;
  if (type === 'target' || type === 'link-end' || type === 'choice') {
    const componentNames = components.value.map(({ name }) => name);
    const { choices = [] } = field;
    const options = {
      target: [...roleTargets, ...componentNames],
      'link-end': ['*', ...componentNames],
      choice: choices,
    }[type];
    return (
      <label class="field">
        {label}
        <select value={value} onChange={(event) => onChange(event.currentTarget.value)}>
          {[...new Set([value, ...options])].map((name) => (
            <option key={name} value={name}>
              {name === '*' ? 'every component' : name}
            </option>
          ))}
        </select>
      </label>
    );
  }
  return (
    // biome-ignore lint/a11y/noLabelWithoutControl: the control is one of two
    <label class={`field field-${type}`}>
      {label}
      <span class="field-unit">
        {type === 'number' ? (
          <input type="number" value={value} onInput={(event) => onChange(event.currentTarget.value)} />
        ) : (
          <input
            type="text"
            value={value}
            placeholder={hint ?? ''}
            onInput={(event) => onChange(event.currentTarget.value)}
          />
        )}
        {type === 'number' && hint !== undefined && hint !== '' ? <span class="muted">{hint}</span> : null}
      </span>
    </label>
  );
}
