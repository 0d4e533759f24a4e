import './until-field.css';

/** Chooses the end of a period, in local time. `onChange` gets milliseconds as text, or '' for now. */
export function UntilField(props: {
  readonly untilMs: number | undefined;
  readonly onChange: (until: string) => void;
}) {
  const handleChange = (text: string) => props.onChange(text === '' ? '' : String(new Date(text).getTime()));
  return (
    <label class="until-field">
      Until
      <input
        class="input"
        type="datetime-local"
        step={1}
        value={formatLocalDateTime(new Date(props.untilMs ?? Number.NaN))}
        onChange={(event) => handleChange(event.currentTarget.value)}
      />
    </label>
  );
}

function formatLocalDateTime(date: Date): string {
  const shiftedDate = new Date(date.getTime() - date.getTimezoneOffset() * 60_000);
  return Number.isNaN(shiftedDate.getTime()) ? '' : shiftedDate.toISOString().slice(0, 19);
}
