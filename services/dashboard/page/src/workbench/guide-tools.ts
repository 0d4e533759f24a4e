import { guidePath } from '../learn/open-guide.js';
import { activeDialog } from './dialogs.js';
import { runCommand, transcript } from './shell.js';
import { getCluster, isPaused, openPane, showErrorOnFailure, showPane } from './state.js';
import { stepIntoElection } from './stepping.js';

const narrowScreen = matchMedia('(max-width: 820px)');

// A guide is a course chapter, a lab or an exercise. Close the Messages pane when the guide moves to another
// page, to free the space.
guidePath.subscribe(() => {
  if (openPane.peek() === 'Messages') showPane(undefined);
});

function runGuideCommand(line: string): void {
  runCommand(line);
  if (isPaused.value) showErrorOnFailure(getCluster().resume());
  // On a narrow screen the guide shows the output, so hide the terminal unless the command is interactive.
  if (narrowScreen.matches && !/ (-it|edit) /.test(line)) showPane(undefined);
}

/** Guides use these tools to run commands in the in-browser cluster, read their output and embed buttons. */
export const guideTools = {
  run: runGuideCommand,
  transcript,
  buttons: new Map([
    ['election', { label: 'Kill the leader, and stop time', press: stepIntoElection }],
    ['link', { label: 'Copy a link to this moment', press: () => (activeDialog.value = 'link') }],
  ]),
};
