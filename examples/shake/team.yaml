title: A team is founded, gets a new lead, is dissolved and founded again
steps:
  - apply: &team { apiVersion: example.com/v1, kind: Team, metadata: { name: red }, spec: { lead: ada } }
  - patch: { object: team/red, merge: { spec: { lead: grace } } }
  - delete: team/red
  - apply: *team
