import type { Pod } from '@kubelab/api';
import { restartsText } from '@kubelab/api/printing';
import { useEffect, useState } from 'preact/hooks';
import { ApiError, list } from '../api.js';
import { poll, runLater } from './clock.js';
import type { Row } from './model/table.js';

/** A row that is only scrolled past needs no request. */
const readDelayMs = 500;
const retryMs = 10_000;

/**
 * A pod's restarts, such as `8 (3m ago)`, whose age advances. The time of the restart is not in the pod's metadata,
 * and a list of whole pods is much larger, so only the visible rows read their pods.
 */
export function RestartsText(props: {
  readonly row: Row;
  readonly listedText: string;
  readonly nowMs: number;
}) {
  const { namespace, name } = props.row;
  const [pod, setPod] = useState<Pod | undefined>(undefined);
  useEffect(() => {
    const read = async () => {
      try {
        const fieldSelector = `metadata.name=${name}`;
        const { items } = await list<Pod>(`/api/v1/namespaces/${namespace}/pods`, { fieldSelector });
        setPod(items[0]);
        stop();
      } catch (error) {
        // During an outage, a banner says that the list is outdated.
        if (!(error instanceof ApiError) && !(error instanceof TypeError)) throw error;
      }
    };
    let stop = runLater(() => (stop = poll(read, retryMs)), readDelayMs);
    return () => stop();
  }, []);
  const text = pod === undefined ? props.listedText : restartsText(pod, props.nowMs);
  return <span title={text}>{text}</span>;
}
