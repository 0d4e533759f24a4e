import { type ExerciseList, exerciseMethods } from '@kubelab/chaos';
import { useEffect } from 'preact/hooks';
import { Command } from '../learn/command.js';
import { easiestFirst } from '../learn/exercises.js';
import { Material } from '../learn/material.js';
import { guideParts, turnTo } from '../learn/open-guide.js';
import { Pager, Slide } from '../learn/slide.js';
import { go, link } from '../router.js';
import { dialog } from './dialogs.js';
import { Simulated } from './simulated.js';
import { showPane } from './state.js';
import { stepIntoElection } from './stepping.js';

const pages = [
  { title: 'A Kubernetes cluster, running in this tab', Text: Welcome },
  { title: 'Run a Deployment', Text: Deploy },
  { title: 'Kill the leader', Text: Kill },
  { title: 'Watch an election, message by message', Text: Election },
  { title: 'Share a moment', Text: Share },
  { title: 'Repair a broken cluster', Text: Repair },
];

/** `/start` welcomes a visitor, and `/start/1` is the first step. */
export default function FirstSteps() {
  const page = Math.max(
    0,
    pages.findIndex((_, at) => String(at) === guideParts.value[1]),
  );
  const { title = '', Text = Welcome } = pages[page] ?? {};
  const last = pages.length - 1;
  const turnPageBy = (by: number) => () => turnTo(link('/start', String(page + by)));
  const foot = (
    <Pager
      back={page === 0 ? undefined : turnPageBy(-1)}
      next={page === last ? () => go('#/course') : turnPageBy(1)}
      nextLabel={page === 0 ? 'Take the first steps' : page === last ? 'The course' : 'Next'}
    >
      {page === 0 ? '' : `${page} / ${last}`}
    </Pager>
  );
  return (
    <Slide title={title} page={page} foot={foot}>
      <Text />
    </Slide>
  );
}

function Welcome() {
  return (
    <>
      <p>
        It is yours to use and to break. Each box in the drawing is a component, and each moving dot is a
        message.
      </p>
      <p>
        In ten minutes you run an application, kill the store's leader, stop time to watch the election, and
        repair a fault.
      </p>
      <Simulated />
      <p class="prose-note">Nothing is installed, and nothing leaves your browser.</p>
    </>
  );
}

function Deploy() {
  return (
    <>
      <p>
        A Deployment keeps copies of a program running, each in a <strong>pod</strong>. Click the command, or
        type it into the terminal.
      </p>
      <Command text="kubectl create deployment web --image=nginx --replicas=3" />
      <p>Three pods appear on the nodes at the bottom of the drawing. Green means ready.</p>
      <Command text="kubectl get pods -o wide" />
      <p>
        A <strong>Service</strong> gives them one name. Create it, and send a request.
      </p>
      <Command text="kubectl expose deployment web --port=80" />
      <Command text="curl web" />
    </>
  );
}

function Kill() {
  // Close the pane: the text is about the drawing and the list below it, which need the room.
  useEffect(() => showPane(undefined), []);
  return (
    <>
      <p>
        The cluster keeps all its objects in the <strong>store</strong>, at the top of the drawing. Three
        members have a copy each. The blue one is the <strong>leader</strong>, which orders all writes.
      </p>
      <p class="callout">
        Press <strong>Kill the leader</strong> below <a href="#/">the drawing</a>.
      </p>
      <p>
        The member turns red for a moment, and the others elect a new leader. The killed one starts again and
        catches up. Nothing is lost:
      </p>
      <Command text="kubectl get deployments" />
    </>
  );
}

function Election() {
  return (
    <>
      <p>That was too fast to follow. But here you control the time.</p>
      <button type="button" class="button button-primary" onClick={stepIntoElection}>
        Kill the leader, and stop time
      </button>
      <p>
        Time stops at the first message of the election. Read it below the drawing. Press{' '}
        <strong>Deliver it</strong> or <kbd>N</kbd> until there is a new leader.
      </p>
      <p>
        <strong>Drop it</strong> loses a message, as a bad network would. Does the election still succeed?
      </p>
      <p>
        The <a href="#/raft">Raft view</a> shows each member's term, vote and log. The{' '}
        <a href="#/">topology</a> shows the whole cluster.
      </p>
    </>
  );
}

function Share() {
  return (
    <>
      <p>
        The same actions at the same times always give the same cluster. So a link can take somebody else to
        this very moment, even in the middle of an election.
      </p>
      <button type="button" class="button button-primary" onClick={() => (dialog.value = 'link')}>
        Copy a link to this moment
      </button>
      <p>
        For the same reason your work survives a reload, and <strong>Rewind</strong> at the top undoes any
        mistake.
      </p>
    </>
  );
}

function Repair() {
  return (
    <>
      <p>
        An exercise breaks something and gives you a user's complaint. You find the cause, with hints if you
        want them. Begin with an easy one:
      </p>
      <Material method={exerciseMethods.list}>
        {({ exercises }: ExerciseList) =>
          easiestFirst(exercises)
            .filter(({ runsInTab }) => runsInTab)
            .slice(0, 3)
            .map(({ name, title }) => (
              <a class="callout" key={name} href={link('/exercises', name)}>
                <strong>{title} →</strong>
              </a>
            ))
        }
      </Material>
      <p>
        Afterwards, the <a href="#/course">course</a> explains each component, the <a href="#/labs">labs</a>{' '}
        show how the cluster survives failures, and there are <a href="#/exercises">more exercises</a>.
      </p>
    </>
  );
}
