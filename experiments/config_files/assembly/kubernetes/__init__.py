"""Translate Kubernetes manifests and Helm charts into the configuration files of each pod.

manifests.py      the documents of a file; kustomize.py: overlays and patches
kustomize_gaps.py the keys and patches of Kustomize that are evaluated or harmless
helm_chart.py     the values and dependencies of a chart
helm.py           rendering the templates of a chart; helm_functions.py: the functions they call
charts.py         values of well-known charts; chart_versions.py: a much older release of one
operators.py      resources of operators; mysql_operators.py: those for MySQL
opstree.py        resources of OpsTree's operator; config_maps.py: the ConfigMaps that they name
pod_containers.py the containers of a StatefulSet or Deployment
pod_groups.py     which workloads form a cluster; pod_clusters.py: the files of that cluster
pod_names.py      the pods behind DNS names
release_names.py  a chart's pods under their names in other files
pod_files.py      synthetic configuration files of pods
workloads.py      the pods of all files together
"""
