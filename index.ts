/**
 * frontdesk is a Kubernetes API server with an embedded, Raft-replicated, etcd-compatible store. It
 * runs inside one Node.js process, and needs no container runtime.
 *
 * | To                                           | Call                | From                |
 * | -------------------------------------------- | ------------------- | ------------------- |
 * | Start a cluster in this process              | `startCluster`      | `frontdesk`         |
 * | Check manifests without a cluster            | `validateManifests` | `frontdesk`         |
 * | Check that a chart or manifests install      | `tryInstall`        | `frontdesk`         |
 * | Check every chart and values file            | `tryRepository`     | `frontdesk`         |
 * | Test a controller under injected faults      | `testController`    | `frontdesk`         |
 * | Give each test of a test framework a cluster | `testCluster`       | `frontdesk/testing` |
 * | Reach any API server, to list and watch      | `connect`           | `frontdesk/client`  |
 * | Start only the store, with the etcd API      | `startStore`        | `frontdesk/store`   |
 *
 * A failed API request rejects with an `ApiError`, and an invalid option with a `ClusterError`.
 * docs/reference/library.md describes the options and methods.
 *
 * In the source, cli/main.ts starts the `frontdesk` command, cluster/ assembles a server from
 * apiserver/ and store/, and checkers/ runs projects against such a server.
 * docs/internals/architecture.md shows all layers.
 *
 * @example
 *   import { startCluster } from 'frontdesk';
 *
 *   const cluster = await startCluster();
 *   const { items } = await cluster.client().list({ apiVersion: 'v1', kind: 'Namespace' });
 *   await cluster.stop();
 *
 * @packageDocumentation
 */

export * from './cluster/index.ts';
export * from './checkers/index.ts';
