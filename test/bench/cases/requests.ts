// The CPU time of single requests on a warm server.
import { loadCase, type Case, type LoadOptions, type Scale } from '../case.ts';
import type { Request } from '../client.ts';
import {
  buildDeployment,
  createConfigMap,
  createPod,
  createWidget,
  installCrd,
  paths,
  widgetSchema,
} from '../objects.ts';
import type { Server } from '../server.ts';

const targets = ['frontdesk', 'real', 'bare'] as const;

/** The minimum keeps concurrent requests on different objects. */
const objectCount = (scale: Scale): number => Math.max(100, scale(500));
const podPath = (index: number, scale: Scale): string =>
  `${paths.pods}/pod-${index % objectCount(scale)}`;
const createPods = ({ client }: Server, scale: Scale) =>
  client.sendAll(objectCount(scale), createPod);

function applyDeployment(index: number, replicas: number): Request {
  return {
    method: 'PATCH',
    path: `${paths.deployments}/app-${index}?fieldManager=bench`,
    contentType: 'application/apply-patch+yaml',
    body: buildDeployment(`app-${index}`, replicas),
  };
}

const createDeployments = ({ client }: Server, scale: Scale) =>
  client.sendAll(objectCount(scale), (i) => ({ ...applyDeployment(i, 0), status: 201 }));

const podCreation: LoadOptions = { name: 'create-pod', label: 'Create a Pod', request: createPod };
const statusPatch: LoadOptions = {
  name: 'patch-status',
  label: "Patch a Pod's status",
  count: 3500,
  setUp: createPods,
  request: (index, scale) => ({
    method: 'PATCH',
    path: `${podPath(index, scale)}/status`,
    contentType: 'application/strategic-merge-patch+json',
    body: `{"status":{"message":"m${index}"}}`,
  }),
};
const podRead: LoadOptions = {
  name: 'get-pod',
  label: 'Get a Pod',
  count: 10_000,
  setUp: createPods,
  request: (index, scale) => ({ method: 'GET', path: podPath(index, scale) }),
};

const onEtcd = (load: LoadOptions): LoadOptions => ({
  ...load,
  name: `etcd-${load.name}`,
  label: `${load.label}, on etcd`,
  programs: ['etcd'],
  serversOnEtcd: 1,
});

export const etcdCases: readonly Case[] = [
  loadCase(onEtcd(podCreation)),
  loadCase(onEtcd(statusPatch)),
  loadCase(onEtcd(podRead)),
  loadCase({
    ...onEtcd(podCreation),
    name: 'etcd-two-servers',
    label: 'Create a Pod, with two API servers on etcd',
    serversOnEtcd: 2,
    // A server loads the watch cache of a kind on first use, and ignores its events until then.
    setUp: ({ client }) => client.sendAll(32, () => ({ method: 'GET', path: paths.pods })),
  }),
];

export const requestCases: readonly Case[] = [
  loadCase({ ...podCreation, targets }),
  loadCase({ ...statusPatch, targets }),
  loadCase({
    name: 'create-configmap',
    label: 'Create a ConfigMap',
    targets,
    request: createConfigMap,
  }),
  loadCase({ ...podRead, targets }),
  loadCase({
    name: 'custom-resource',
    label: 'Create a custom resource',
    count: 3500,
    setUp: (server) => installCrd(server, 'Widget', widgetSchema),
    request: createWidget,
  }),
  loadCase({
    name: 'apply',
    label: 'Apply a change to a Deployment',
    count: 2500,
    setUp: createDeployments,
    request: (index, scale) => applyDeployment(index % objectCount(scale), index + 1),
  }),
  loadCase({
    name: 'update',
    label: 'Update a Deployment',
    isOptional: true,
    count: 2500,
    setUp: createDeployments,
    request: (index, scale) => {
      const name = `app-${index % objectCount(scale)}`;
      const body = buildDeployment(name, index + 1);
      return { method: 'PUT', path: `${paths.deployments}/${name}`, body };
    },
  }),
];
