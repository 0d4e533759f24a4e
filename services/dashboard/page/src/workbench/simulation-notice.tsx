/** Explains which parts of the in-browser cluster run real code and which are simulated. */
export function SimulationNotice() {
  return (
    <>
      <p class="callout callout-good">
        <strong>Real:</strong> etcd with Raft, the apiservers, controllers, schedulers and kubelets. They run
        the same code as kubelab on a machine.
      </p>
      <p class="callout callout-warn">
        <strong>Simulated:</strong> the clock, the network, the disks and the programs in pods. No image is
        downloaded, and pod logs and resource usage are synthetic.
      </p>
    </>
  );
}
