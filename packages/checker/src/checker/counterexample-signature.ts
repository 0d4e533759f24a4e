/** A text that every page of counterexampleHtml() contains. */
export const counterexampleSignature = 'are enough to show it; none of them can be left out.';
