import type { ButtonHTMLAttributes } from 'preact';
import { type Permission, usePermission } from './permissions.js';

/** A button that is disabled, with the reason as its tooltip, if the user lacks the permission. */
export function PermittedButton({
  permission,
  ...attributes
}: ButtonHTMLAttributes<HTMLButtonElement> & { readonly permission: Permission }) {
  const state = usePermission(permission);
  const { verbs, resource, subresource } = permission;
  const target = subresource === undefined ? resource : `${resource}/${subresource}`;
  return (
    <button
      type="button"
      {...attributes}
      disabled={state === 'pending' || state === 'forbidden' || attributes.disabled}
      title={
        state === 'forbidden'
          ? `You need the permission to ${verbs.join(' and ')} ${target}`
          : attributes.title
      }
    />
  );
}
