export function Logo() {
  return (
    <span class="logo">
      <svg viewBox="0 0 32 32" width="26" height="26" aria-hidden="true">
        <path class="logo-lines" d="M16 8 8 22h16z" />
        <circle cx="16" cy="8" r="4" />
        <circle cx="8" cy="22" r="4" />
        <circle cx="24" cy="22" r="4" />
      </svg>
      kubelab
    </span>
  );
}
