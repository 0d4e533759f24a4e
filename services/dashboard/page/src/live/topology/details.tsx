import { shortKey } from '@kubelab/telemetry/connections';
import type { MemberSnapshot } from '../../model/cards.js';
import type { LinkRate } from '../../model/rates.js';
import { objectLink } from '../../objects/links.js';
import { EndpointsTab } from '../../objects/tabs/endpoints-tab.js';
import { probedService } from '../probe/probed-service.js';
import { ComponentPanel } from './component-panel.js';
import { ConnectionList } from './connection-list.js';
import { ConnectionPanel } from './connection-panel.js';
import { FlowList } from './flow-list.js';
import { LinkPanel } from './link-panel.js';
import { LinksList } from './links-list.js';
import { SidePanelHeader } from './side-panel-header.js';

const objectKinds = {
  service: { title: 'Service', group: '', resource: 'services' },
  ingress: { title: 'Ingress', group: 'networking.k8s.io', resource: 'ingresses' },
};

/**
 * The panel next to the diagram. `selected` is a component, a link (`apiserver-0|etcd-raft-1`), `links`,
 * `service/NAMESPACE/NAME`, `ingress/NAMESPACE/NAME`, `connection/ID` or `connections`.
 */
export function DetailsPanel(props: {
  readonly selected: string;
  readonly select: (selection: string) => void;
  readonly links: readonly LinkRate[];
  readonly members: readonly MemberSnapshot[];
}) {
  const { selected, select, links, members } = props;
  // Selecting the current selection again deselects it.
  const close = () => select(selected);
  if (selected.includes('|')) return <LinkPanel link={selected} close={close} />;
  const [kind, ...keyParts] = selected.split('/');
  const [namespace = '', name = ''] = keyParts;
  switch (kind) {
    case 'links':
      return <LinksList links={links} select={select} close={close} />;
    case 'connections':
      return (
        <>
          <SidePanelHeader close={close}>Connections</SidePanelHeader>
          <FlowList />
          <ConnectionList selected={selected} select={select} />
        </>
      );
    case 'connection':
      return (
        <>
          <SidePanelHeader close={close}>Connection {keyParts[0]}</SidePanelHeader>
          <ConnectionPanel selected={selected} select={select} />
        </>
      );
    case 'service':
    case 'ingress':
      return (
        <>
          <SidePanelHeader close={close}>
            {objectKinds[kind].title}{' '}
            <a href={objectLink(objectKinds[kind], namespace, name)}>{shortKey(keyParts.join('/'))}</a>
          </SidePanelHeader>
          {kind === 'service' ? (
            <div class="side-text">
              <EndpointsTab namespace={namespace} name={name} />
              {probedService.value === `${namespace}/${name}` ? null : (
                <button
                  type="button"
                  class="button button-small"
                  onClick={() => (probedService.value = `${namespace}/${name}`)}
                >
                  Start a client
                </button>
              )}
            </div>
          ) : null}
          <div class="side-head side-head-inner">
            <h3>{kind === 'service' ? 'Connections' : 'Requests'}</h3>
          </div>
          <ConnectionList selected={selected} select={select} />
        </>
      );
    default:
      return <ComponentPanel name={selected} members={members} links={links} select={select} />;
  }
}
