cors_origins: http://127.0.0.1:3000
auth_token_file: admin.token
roles:
  - name: member
    permissions:
      - kvstore:*:users/${sub}/* # Private cards.
      - kvstore:*:cards/* # Shared cards.
      - kvstore:write:presence/${sub}/*
      - kvstore:read:presence/*
      - kvstore:list:presence/*
      - kvstore:create:activity/${sub}/* # Items that nobody can change.
      - kvstore:read:activity/*
      - kvstore:list:activity/*
