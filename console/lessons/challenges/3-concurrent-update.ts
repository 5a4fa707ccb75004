import { revisionsAndConflicts } from '../3-revisions-and-conflicts.ts';
import { configMap, type Challenge, type Counter } from './challenge.ts';

const object = configMap('tickets');
const counter: Counter = { object, entry: 'sold', manager: 'box-office' };

const staleCopy = `apiVersion: v1
kind: ConfigMap
metadata:
  name: tickets
  resourceVersion: "$revision"
data:
  price: "25"
  sold: "100"
`;

export const concurrentUpdate: Challenge = {
  title: 'Update an object that keeps changing',
  focus: 'store',
  lessons: [revisionsAndConflicts],
  introduction:
    'Another client counts each sale in the ConfigMap `tickets`. You saved a copy and raised its price, but `kubectl replace -f challenge-3.yaml` fails. The setup command plays that client, so leave it running in a second terminal.',
  goal: 'Set `price` to 25 without losing a sale.',
  setup: [
    { type: 'create', object, data: { price: '20', sold: '100' } },
    { type: 'file', name: 'challenge-3.yaml', text: staleCopy },
    { type: 'patch', object, manager: counter.manager, data: { sold: '101' } },
  ],
  counter,
  requirements: [
    {
      text: '`price` is 25.',
      failure: '`price` is not 25.',
      type: 'object',
      object,
      fields: { 'data.price': '25' },
    },
    {
      text: 'You have not overwritten `sold`.',
      failure: '`sold` was overwritten. Reset the challenge.',
      type: 'counter-kept',
      counter,
    },
    {
      text: 'The other client is still running.',
      failure: 'The other client has stopped. Reset the challenge, and leave its command running.',
      type: 'counter-running',
      counter,
    },
  ],
  hints: [
    'Compare the file with the current object. What would happen to `sold` if the API server accepted the file?',
    'Either send only the price, with `kubectl patch`, or read, change and replace the object in one pipeline, and retry after a conflict.',
  ],
  solution: [`kubectl patch configmap tickets -p '{"data":{"price":"25"}}'`],
  recap:
    'The conflict protected the sales. A patch, or a retry from a fresh copy, keeps both changes. Removing the resourceVersion only turns the protection off.',
  cleanup: 'kubectl delete configmap tickets; rm -f challenge-3.yaml',
};
