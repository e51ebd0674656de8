package main

import (
	"context"
	"os"
	"path/filepath"
	"syscall"

	"github.com/container-storage-interface/spec/lib/go/csi"
)

// node is the part of the driver that a kubelet calls. A volume is a folder in `disks`.
type node struct {
	csi.UnimplementedNodeServer
	name  string
	disks string
}

func (n *node) NodeGetInfo(
	context.Context, *csi.NodeGetInfoRequest,
) (*csi.NodeGetInfoResponse, error) {
	zone := &csi.Topology{Segments: map[string]string{topologyKey: n.name[:1]}}
	return &csi.NodeGetInfoResponse{NodeId: n.name, AccessibleTopology: zone}, nil
}

func (*node) NodeGetCapabilities(
	context.Context, *csi.NodeGetCapabilitiesRequest,
) (*csi.NodeGetCapabilitiesResponse, error) {
	return &csi.NodeGetCapabilitiesResponse{}, nil
}

func (n *node) NodePublishVolume(
	_ context.Context, request *csi.NodePublishVolumeRequest,
) (*csi.NodePublishVolumeResponse, error) {
	disk := filepath.Join(n.disks, request.VolumeId)
	// A repeated request must not stack mounts.
	if err := unmount(request.TargetPath); err != nil {
		return nil, err
	}
	for _, folder := range []string{disk, request.TargetPath} {
		if err := os.MkdirAll(folder, 0o755); err != nil {
			return nil, err
		}
	}
	err := syscall.Mount(disk, request.TargetPath, "", syscall.MS_BIND, "")
	return &csi.NodePublishVolumeResponse{}, err
}

func (*node) NodeUnpublishVolume(
	_ context.Context, request *csi.NodeUnpublishVolumeRequest,
) (*csi.NodeUnpublishVolumeResponse, error) {
	if err := unmount(request.TargetPath); err != nil {
		return nil, err
	}
	return &csi.NodeUnpublishVolumeResponse{}, os.RemoveAll(request.TargetPath)
}

// unmount also succeeds if the folder is missing, or is no mount point.
func unmount(folder string) error {
	if err := syscall.Unmount(folder, 0); err != syscall.ENOENT && err != syscall.EINVAL {
		return err
	}
	return nil
}
