import { imageNames } from '../pods/images/catalogue.js';
import { commonPrograms } from '../pods/programs/index.js';
import type { Program } from '../pods/system/contract.js';
import { printLines, runProgram } from '../pods/system/task.js';
import { exampleUrls } from './documented-examples.js';

const overviewText = `This terminal works with the cluster in this tab. Nothing leaves your browser.

  kubectl, k       manage the cluster ('kubectl help')
  kubelab          inspect components and inject faults ('kubelab help')
  curl, nslookup   reach Services and pods, by name or address
  ls, cat, edit    work with files; examples/ has manifests

Try:
  kubectl create deployment web --image=nginx --replicas=3
  kubectl expose deployment web --port=80
  curl web
  kubectl exec -it deployment/web -- sh
  kubelab kill leader
  kubelab exercise list

Tab completes a word, and Ctrl+C interrupts a command. More: 'help images', 'help shell', 'help urls'.`;

const imagesHelp = `Pods run emulated versions of these images. Other images fail with ErrImagePull.

${imageNames()
  .map((name) => `  ${name}`)
  .join('\n')}

Each image has the programs that 'help shell' lists. Use them with 'kubectl exec' or as a container's command.`;

const shellHelp = `The shell supports quotes, variables, $(...), $((...)), pipes, > >> < <<EOF, ; && || &, if, for, while and until.
It also supports wildcards, aliases, functions, case and jobs. It reports an error for other features, such as arrays.
These programs are available, with their common options:

${Object.keys(commonPrograms).sort().join(' ')}`;

const urlsHelp = `Nothing is downloaded. 'kubectl apply -f URL' emulates these examples:

${exampleUrls().join('\n')}`;

export const helpTopics: ReadonlyMap<string, string> = new Map(
  Object.entries({ images: imagesHelp, shell: shellHelp, urls: urlsHelp }),
);

export const help: Program = (task, [topic = '', ...rest]) => {
  if (topic === 'kubectl' || topic === 'kubelab') return runProgram(task, [topic, 'help', ...rest]);
  return printLines(task, [helpTopics.get(topic) ?? overviewText]);
};
