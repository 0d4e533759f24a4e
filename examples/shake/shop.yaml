title: A shop opens, grows, closes and opens again
steps:
  - apply: &shop { apiVersion: example.com/v1, kind: Shop, metadata: { name: books }, spec: { tills: 1 } }
  - patch: { object: shop/books, merge: { spec: { tills: 2 } } }
  - wait: { object: shop/books, path: .status.tills, equals: 2 }
  - delete: shop/books
  - apply: *shop
