/** A field of the dashboard's fault form. Its value is the text that the user typed. */
export interface FaultField {
  readonly name: string;
  readonly label: string;
  readonly type: 'target' | 'link-end' | 'choice' | 'number' | 'text' | 'flag';
  /** The options, if the field is a choice. */
  readonly choices?: readonly string[];
  readonly hint?: string;
  readonly initialValue: string;
  /** The field is only shown while the field `effect` has one of these values. */
  readonly shownForEffects?: readonly string[];
  /**
   * Converts the entered text to fields of the fault spec. By default, the text sets the spec field with the
   * same name.
   */
  readonly toFaultFields?: (text: string) => object;
}

/** The dashboard form with which a user injects one kind of fault. */
export interface FaultForm {
  readonly title: string;
  readonly description: string;
  readonly fields: readonly FaultField[];
  submitButtonLabel(values: Readonly<Record<string, string>>): string;
}

const makeFieldBuilder =
  (type: FaultField['type']) =>
  (name: string, label: string, hint: string, initialValue = ''): FaultField => ({
    name,
    label,
    type,
    hint,
    initialValue,
  });

/** Builders for form fields, by input type. */
export const formField = {
  text: makeFieldBuilder('text'),
  number: makeFieldBuilder('number'),
  target: (initialValue: string): FaultField => ({
    name: 'target',
    label: 'Component',
    type: 'target',
    initialValue,
  }),
  flag: (name: string, label: string): FaultField => ({ name, label, type: 'flag', initialValue: '' }),
  choice(
    name: string,
    label: string,
    choices: readonly string[],
    initialValue = choices[0] ?? '',
  ): FaultField {
    return { name, label, type: 'choice', choices, initialValue };
  },
};
