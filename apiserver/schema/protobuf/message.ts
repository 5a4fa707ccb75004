// The compiled form of a protobuf descriptor, which the decoder and the encoder share.
import { getMessageDescriptor, isMessage, type FieldMark } from './descriptors.ts';
import { embeddedJsonTypes, plainForms, type PlainForm } from './well-known-types.ts';

export interface MessageField {
  readonly name: string;
  readonly number: number;
  readonly mark: FieldMark | undefined;
  /** A scalar type such as `string`, `json` for embedded JSON text, or `message`. */
  readonly kind: string;
  /** The descriptor's type, such as `int32` or `core.v1.PodSpec`. */
  readonly type: string;
  /** Set by `nestedMessage`, so that only the messages in use are compiled. */
  nested: Message | undefined;
}

export interface Message {
  readonly byNumber: readonly (MessageField | undefined)[];
  /** The properties of an inline message map to the field that holds that message. */
  readonly byProperty: ReadonlyMap<string, MessageField>;
  /** Set if the message is not an object in JSON. */
  readonly form: PlainForm | undefined;
}

const messages = new Map<string, Message>();

/** `name` is a descriptor name, such as `core.v1.Pod`. */
export function getMessage(name: string): Message {
  const message = messages.get(name) ?? compileMessage(name);
  messages.set(name, message);
  return message;
}

export const nestedMessage = (field: MessageField): Message =>
  (field.nested ??= getMessage(field.type));

function compileMessage(messageName: string): Message {
  const descriptor = getMessageDescriptor(messageName);
  if (descriptor === undefined) throw new Error(`no protobuf message is called ${messageName}`);
  const byNumber: MessageField[] = [];
  const byProperty = new Map<string, MessageField>();
  for (const [name, [number, type, mark]] of Object.entries(descriptor)) {
    const kind = embeddedJsonTypes.has(type) ? 'json' : isMessage(type) ? 'message' : type;
    const field: MessageField = { name, number, mark, kind, type, nested: undefined };
    byNumber[number] = field;
    if (mark !== 'inline') byProperty.set(name, field);
    else for (const inner of nestedMessage(field).byProperty.keys()) byProperty.set(inner, field);
  }
  return { byNumber, byProperty, form: plainForms[messageName] };
}
