interface SocketSourceBase {
  readonly sandbox: {
    readonly id: string;
    readonly uid: string;
    readonly namespace: string;
    readonly name: string;
    readonly ip: string;
    readonly additionalIps?: readonly string[];
    readonly hostNetwork?: boolean;
  };
}

/** A pod in the node's network. Its sockets are those of its processes. */
export interface SharedNetworkPod extends SocketSourceBase {
  /** Returns the processes from which all processes of the pod descend. */
  readonly leaders: () => Promise<readonly number[]>;
}

/** Where the sockets of a pod are. `namespacePath` is the file of its own network namespace. */
export type SocketSource = SharedNetworkPod | (SocketSourceBase & { readonly namespacePath: string });
