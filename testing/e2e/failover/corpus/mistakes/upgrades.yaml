drops-used-column:
  title: A migration drops a column that the old pods still read
  source: https://github.com/Soju06/codex-lb/pull/2422
  twin: compatible-versions
  row: upgrade
  rule: no-errors
  causes: [incompatible-migration]
  patch:
    container/migrate: { env: [{ name: MIGRATIONS, value: add-name add-title drop-name }] }

version-in-selector:
  title: The Deployment's selector includes the version label
  source: https://github.com/jetstack/version-checker/issues/140
  twin: compatible-versions
  row: upgrade
  rule: completes
  causes: [immutable-field]
  patch:
    Deployment/web: { spec: { selector: { matchLabels: { version: "2" } } } }
  previous:
    Deployment/web: { spec: { selector: { matchLabels: { version: "1" } } } }

rejects-newer-schema:
  title: The old version does not start if the database has a newer migration
  source: https://github.com/stellar/go-stellar-sdk/issues/909
  twin: compatible-versions
  row: rollback
  rule: completes
  causes: [irreversible-upgrade@web]
  patch:
    container/web: { env: [{ name: KNOWN_MIGRATIONS, value: "2" }] }
  previous:
    container/web: { env: [{ name: KNOWN_MIGRATIONS, value: "1" }] }

new-session-format:
  title: The new version saves sessions that the old version cannot load
  source: https://github.com/swedenconnect/bankid-saml-idp/issues/259
  twin: compatible-versions
  row: rollback
  rule: no-errors
  causes: [irreversible-upgrade@web]
  patch:
    container/web: { env: [{ name: SESSION_FORMAT, value: "2" }] }
