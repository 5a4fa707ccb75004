import { onePodOneKey } from '../2-one-pod-one-key.ts';
import type { Challenge, ObjectRef, Requirement } from './challenge.ts';

const pod: ObjectRef = { plural: 'pods', namespace: 'default', name: 'kiosk' };

const manifest = `apiVersion: v1
kind: Pod
metadata:
  name: kiosk
spec:
  restartPolicy: never
  containers:
    - name: web
      image: nginx
      port:
        - containerPort: 8080
      env:
        - name: WORKERS
          value: 4
`;

const setting = (name: string, fields: Record<string, string | number>): Requirement => ({
  text: `It has the ${name} from the file.`,
  failure: `No Pod \`kiosk\` has the ${name} from the file. Delete a wrong Pod before you try again.`,
  type: 'object',
  object: pod,
  fields,
});

export const brokenManifest: Challenge = {
  title: 'Repair a manifest',
  focus: 'api-server',
  lessons: [onePodOneKey],
  introduction:
    'A manifest is a file that describes an object. `challenge-1.yaml` describes a Pod, but it has three mistakes, so `kubectl apply -f challenge-1.yaml` fails. You can edit the file with `nano` or `vi`.',
  goal: 'Create the Pod `kiosk` with every setting that the file was meant to have.',
  setup: [
    { type: 'delete', object: pod },
    { type: 'file', name: 'challenge-1.yaml', text: manifest },
  ],
  requirements: [
    {
      text: 'The Pod `kiosk` exists, with the image `nginx`.',
      failure: 'There is no Pod `kiosk` with the image `nginx`.',
      type: 'object',
      object: pod,
      fields: { 'spec.containers.0.image': 'nginx' },
    },
    setting('restart policy', { 'spec.restartPolicy': 'Never' }),
    setting('port', { 'spec.containers.0.ports.0.containerPort': 8080 }),
    setting('variable', {
      'spec.containers.0.env.0.name': 'WORKERS',
      'spec.containers.0.env.0.value': '4',
    }),
  ],
  hints: [
    'Apply the file, correct what the error names, and repeat. Few fields of a Pod can change, so delete a wrong Pod before you try again.',
    'One value must be a string, one field’s name lacks a letter, and one value needs a capital letter.',
  ],
  solution: [
    `sed 's/value: 4/value: "4"/' challenge-1.yaml | sed 's/ port:/ ports:/' | sed 's/never/Never/' | kubectl apply -f -`,
  ],
  recap:
    'The API server checks the types of values, the names of fields and the allowed values. It stores nothing until all are right.',
  cleanup: 'kubectl delete pod kiosk; rm -f challenge-1.yaml',
};
