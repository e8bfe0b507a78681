site_name: Copyhold
site_description: A resource manager for Kubernetes
use_directory_urls: false # the site also works from a folder, without a web server

theme:
  name: material
  font: false # no request to a font service
  # toc.integrate removes the right sidebar, so that 100 characters of code fit the column.
  features: [content.code.copy, navigation.sections, navigation.top, toc.integrate]

extra_css: [site.css]

markdown_extensions:
  - tables
  - pymdownx.highlight:
      pygments_lang_class: true # for site.css
  - pymdownx.superfences
  - toc:
      permalink: true

validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn

not_in_nav: /adr/0*.md

nav:
  - Home: index.md
  - Tasks:
      - guides/copy-secret.md
      - guides/baseline.md
      - guides/rollouts.md
      - guides/restart.md
      - guides/rotate.md
      - guides/emergency-access.md
      - guides/exceptions.md
      - guides/audit.md
  - Tutorials:
      - tutorials/first-globaltenantresource.md
      - tutorials/first-permit.md
      - tutorials/helm-install.md
  - Concepts:
      - concepts/overview.md
      - concepts/parents.md
      - concepts/policies.md
      - concepts/deletion.md
      - concepts/transfers.md
      - concepts/precedence.md
      - concepts/fairness.md
      - concepts/health.md
      - concepts/copies.md
      - concepts/for-each.md
      - concepts/permits.md
      - concepts/remaining-access.md
      - security.md
  - Guides:
      - guides/install.md
      - guides/platforms.md
      - guides/connect.md
      - guides/upgrade.md
      - guides/uninstall.md
      - guides/apply.md
      - guides/status.md
      - guides/recipes.md
      - guides/use-permits.md
      - guides/permit-activity.md
      - guides/replace-signing-key.md
      - guides/console.md
      - guides/shared-console.md
      - guides/notifications.md
      - guides/gitops.md
      - guides/monitoring.md
      - guides/troubleshooting.md
      - guides/backup.md
      - guides/capsule.md
      - guides/kyverno.md
      - guides/template-operator.md
      - guides/examples.md
  - Reference:
      - API:
          - reference/api/copyhold.dev.md
          - reference/api/templates.stakater.com.md
          - reference/api/tenantoperator.stakater.com.md
          - reference/api/templates.v2.stakater.com.md
      - Rules and limits:
          - reference/parents.md
          - reference/policies.md
          - reference/deletion.md
          - reference/transfers.md
          - reference/fairness.md
          - reference/health.md
          - reference/copies.md
          - reference/permits.md
      - reference/templates.md
      - reference/queries.md
      - reference/cel.md
      - reference/template-operator.md
      - reference/generated-values.md
      - reference/labels.md
      - reference/cli.md
      - reference/python.md
      - reference/files.md
      - reference/plan.md
      - reference/embedded-cluster.md
      - reference/stability.md
      - performance.md
      - reference/glossary.md
  - Design:
      - architecture.md
      - maintaining.md
      - api-server.md
      - adr/README.md
