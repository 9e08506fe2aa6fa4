/** The inputs of single values. The server judges them, so these only turn a text into JSON. */

import { ActionIcon, Group, NativeSelect, SegmentedControl, Text, Textarea, TextInput } from '@mantine/core';
import { CalendarDays, Minus, Plus } from 'lucide-react';
import { type ChangeEvent, useRef } from 'react';
import { minus } from '../../../../common/amounts.ts';
import type { Json } from '../../../../definitions/shown-types.ts';
import { JsonEditor } from '../../components/json.tsx';
import { Time } from '../../components/time.tsx';
import { parseJson } from '../edits/editable.ts';
import { digitsOf, integerOf, marked, valueAt } from '../edits/json.ts';
import { editedText, withPlainLineEnds } from '../edits/line-ends.ts';
import { textOf } from '../use-editing.ts';
import { type InputProps, useForm, useText } from './context.ts';
import classes from './form.module.css';

const plainText = (value: Json | undefined): string =>
  value == null ? '' : (marked(value, '$unfinished') ?? digitsOf(value) ?? String(value));

const placeholderOf = ({ field, value }: InputProps, isNew: boolean, example = ''): string =>
  value === null ? 'null' : isNew && field?.default !== undefined ? `Default: ${plainText(field.default)}` : example;

export function StringInput(props: InputProps) {
  const { field, value, label, mayBeAbsent, control, write } = props;
  const text = plainText(value);
  const common = {
    ...control,
    'aria-label': label,
    value: withPlainLineEnds(text),
    placeholder: placeholderOf(props, useForm().isNew),
    onChange: ({ currentTarget: { value, selectionEnd } }: ChangeEvent<HTMLInputElement | HTMLTextAreaElement>) =>
      write(value === '' && mayBeAbsent ? undefined : editedText(text, value, selectionEnd ?? 0)),
  };
  const isShort = field?.kind === 'id' || field?.format !== undefined || (field?.maxLength ?? Infinity) <= 200;
  // A field of one line would drop the line breaks of a stored text.
  const hasLines = useRef(!isShort);
  hasLines.current ||= /[\r\n]/.test(text);
  return hasLines.current ? <Textarea {...common} autosize maxRows={14} /> : <TextInput {...common} />;
}

function numberIn(text: string, { field, mayBeAbsent }: InputProps): Json | undefined {
  if (text === '' && mayBeAbsent) return undefined;
  if (field?.kind === 'decimal') return text;
  if (field?.kind !== 'float' && /^[+-]?\d{1,20}$/.test(text)) return integerOf(text);
  return /^[+-]?[\d.]+(e[+-]?\d+)?$/i.test(text) && Number.isFinite(Number(text))
    ? Number(text)
    : { $unfinished: text };
}

export function NumberInput(props: InputProps) {
  const [text, type] = useText(
    props,
    () => plainText(props.value),
    (text) => numberIn(text.trim(), props),
  );
  return (
    <TextInput
      {...props.control}
      className={classes.short}
      aria-label={props.label}
      autoComplete="off"
      placeholder={placeholderOf(props, useForm().isNew)}
      value={text}
      onChange={({ currentTarget }) => type(currentTarget.value)}
    />
  );
}

/** The input has the amount to add, and not the sum, which others may change while the user types. */
export function CounterInput({ path, value, label, control, mayBeAbsent, write }: InputProps) {
  const stored = valueAt(useForm().editing.edit.base.value, path);
  const base = typeof stored === 'number' ? stored : 0;
  const step = typeof value === 'number' ? minus(value, base) : 0;
  // A new key of a mapOf stays while its amount is 0.
  const add = (amount: Json | undefined) =>
    write(amount === 0 && (mayBeAbsent || stored !== undefined) ? stored : base + Number(amount));
  const [text, type] = useText(
    { value: step, write: add },
    () => (step === 0 ? '' : String(step)),
    (text) => Number(text) || 0,
  );
  const button = { variant: 'default', size: 'input-sm' };
  return (
    <Group gap={6} wrap="nowrap" mih={36}>
      <Text span size="sm" fw={600} className={classes.count}>
        {base}
      </Text>
      {!control.readOnly && (
        <>
          <ActionIcon {...button} aria-label={`Subtract 1 from ${label}`} onClick={() => add(step - 1)}>
            <Minus size={14} aria-hidden />
          </ActionIcon>
          <TextInput
            {...control}
            w={84}
            aria-label={`Amount to add to ${label}`}
            autoComplete="off"
            placeholder="Add…"
            value={text}
            onChange={({ currentTarget: { value } }) => /^[+-]?\d{0,15}(\.\d*)?$/.test(value) && type(value)}
          />
          <ActionIcon {...button} aria-label={`Add 1 to ${label}`} onClick={() => add(step + 1)}>
            <Plus size={14} aria-hidden />
          </ActionIcon>
          <Text span size="xs" c="dimmed" ml={4}>
            {step !== 0 && `${base + step} once saved`}
          </Text>
        </>
      )}
    </Group>
  );
}

export function BooleanInput({ value, label, mayBeAbsent, control, write }: InputProps) {
  const choices = ['true', 'false', ...(mayBeAbsent || value == null ? ['not set'] : [])];
  return (
    <SegmentedControl
      size="xs"
      mt={3}
      aria-label={label}
      readOnly={control.readOnly}
      data={choices}
      value={String(value ?? 'not set')}
      onChange={(choice) => write(choice === 'not set' ? undefined : choice === 'true')}
    />
  );
}

export function EnumerationInput(props: InputProps) {
  const { field, value, label, mayBeAbsent, control, write } = props;
  const text = plainText(value);
  const none = { value: '', label: placeholderOf(props, useForm().isNew, 'not set') };
  // A stored value may be from before the definition.
  const values = [...new Set([...(field?.values ?? []), text])].filter((each) => each !== '');
  const { readOnly, ...others } = control;
  return (
    <NativeSelect
      {...others}
      className={classes.short}
      aria-label={label}
      disabled={readOnly}
      data={mayBeAbsent || text === '' ? [none, ...values] : values}
      value={text}
      onChange={({ currentTarget }) => write(currentTarget.value || undefined)}
    />
  );
}

/** A text, which keeps milliseconds and takes any zone, beside the browser's own picker. */
export function TimeInput(props: InputProps) {
  const { field, value, label, mayBeAbsent, control, write } = props;
  const isDay = field?.kind === 'date';
  const text = plainText(value);
  const picker = useRef<HTMLInputElement>(null);
  const time = !isDay && /(Z|[+-]\d\d:\d\d)$/.test(text) ? new Date(text) : undefined;
  const isValid = time !== undefined && !Number.isNaN(time.getTime());
  const local = isValid ? new Date(time.getTime() - time.getTimezoneOffset() * 60_000).toISOString().slice(0, 16) : '';
  const writeText = (text: string) => write(text === '' && mayBeAbsent ? undefined : text);
  return (
    <Group gap="xs" pos="relative">
      <TextInput
        {...control}
        className={classes.short}
        aria-label={label}
        autoComplete="off"
        placeholder={placeholderOf(props, useForm().isNew, isDay ? 'YYYY-MM-DD' : 'YYYY-MM-DDThh:mm:ssZ')}
        value={text}
        onChange={({ currentTarget }) => writeText(currentTarget.value)}
        rightSection={
          !control.readOnly && (
            <ActionIcon
              variant="subtle"
              color="gray"
              aria-label={`Pick ${label}`}
              onClick={() => picker.current?.showPicker()}
            >
              <CalendarDays size={15} aria-hidden />
            </ActionIcon>
          )
        }
      />
      <input
        ref={picker}
        className={classes.picker}
        type={isDay ? 'date' : 'datetime-local'}
        value={isDay ? (/^\d{4}-\d\d-\d\d$/.test(text) ? text : '') : local}
        onChange={({ currentTarget: { value } }) =>
          writeText(isDay || value === '' ? value : new Date(value).toISOString())
        }
      />
      {isValid && (
        <Text span size="xs" c="dimmed">
          <Time value={text} absolute /> local time
        </Text>
      )}
    </Group>
  );
}

function jsonIn(text: string, { field, mayBeAbsent }: InputProps): Json | undefined {
  if (text.trim() === '' && mayBeAbsent) return undefined;
  try {
    return parseJson(text, field);
  } catch {
    return { $unfinished: text };
  }
}

export function JsonInput(props: InputProps) {
  const { value, label, control } = props;
  const shown = () => (value === undefined ? '' : (marked(value, '$unfinished') ?? textOf(value)));
  const [text, type] = useText(props, shown, (text) => jsonIn(text, props));
  return (
    <div className={classes.json}>
      <JsonEditor label={label} value={text} onChange={control.readOnly ? undefined : type} minHeight={36} />
    </div>
  );
}
