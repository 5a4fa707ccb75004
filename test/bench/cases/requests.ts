// The CPU time of single requests on a warm server.
import { loadCase, type Case, type Scale } from '../case.js';
import type { Request } from '../client.js';
import {
  buildDeployment,
  createConfigMap,
  createPod,
  createWidget,
  installCrd,
  paths,
  widgetSchema,
} from '../objects.js';
import type { Server } from '../server.js';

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

export const requestCases: readonly Case[] = [
  loadCase({ name: 'create-pod', label: 'Create a Pod', targets, request: createPod }),
  loadCase({
    name: 'patch-status',
    label: "Patch a Pod's status",
    targets,
    count: 3500,
    setUp: createPods,
    request: (index, scale) => ({
      method: 'PATCH',
      path: `${podPath(index, scale)}/status`,
      contentType: 'application/strategic-merge-patch+json',
      body: `{"status":{"message":"m${index}"}}`,
    }),
  }),
  loadCase({
    name: 'create-configmap',
    label: 'Create a ConfigMap',
    targets,
    request: createConfigMap,
  }),
  loadCase({
    name: 'get-pod',
    label: 'Get a Pod',
    targets,
    count: 10_000,
    setUp: createPods,
    request: (index, scale) => ({ method: 'GET', path: podPath(index, scale) }),
  }),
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
    setUp: ({ client }, scale) =>
      client.sendAll(objectCount(scale), (i) => ({ ...applyDeployment(i, 0), status: 201 })),
    request: (index, scale) => applyDeployment(index % objectCount(scale), index + 1),
  }),
];
