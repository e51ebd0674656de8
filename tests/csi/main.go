// Command csi is a CSI driver for the real external-provisioner and real kubelets. See README.md.
package main

import (
	"context"
	"encoding/json"
	"flag"
	"log"
	"net"
	"os"
	"strconv"
	"sync"
	"time"

	"github.com/container-storage-interface/spec/lib/go/csi"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

const (
	name        = "csi.quorate.dev"
	topologyKey = name + "/zone"
)

type driver struct {
	csi.UnimplementedIdentityServer
	csi.UnimplementedControllerServer
	// The file with the free GiB of each zone.
	freeFile string
	// While this file exists, no volume is created.
	pauseFile string
	// The zone of each volume.
	zones sync.Map
}

func main() {
	socket := flag.String("socket", "csi.sock", "the Unix socket to listen on")
	freeFile := flag.String("free", "free.json", "a JSON file with the free GiB of each zone")
	pauseFile := flag.String("pause", "", "while this file exists, no volume is created")
	nodeName := flag.String("node", "", "the node of this process, whose first letter is its zone")
	disks := flag.String("disks", "", "the folder that the nodes of this zone share")
	flag.Parse()

	// An earlier process may have left its socket.
	os.Remove(*socket)
	listener, err := net.Listen("unix", *socket)
	if err != nil {
		log.Fatal(err)
	}
	server := grpc.NewServer()
	d := &driver{freeFile: *freeFile, pauseFile: *pauseFile}
	csi.RegisterIdentityServer(server, d)
	if *nodeName == "" {
		csi.RegisterControllerServer(server, d)
	} else {
		csi.RegisterNodeServer(server, &node{name: *nodeName, disks: *disks})
	}
	log.Print("The driver runs.")
	log.Fatal(server.Serve(listener))
}

func (*driver) GetPluginInfo(
	context.Context, *csi.GetPluginInfoRequest,
) (*csi.GetPluginInfoResponse, error) {
	return &csi.GetPluginInfoResponse{Name: name, VendorVersion: "1"}, nil
}

func (*driver) Probe(context.Context, *csi.ProbeRequest) (*csi.ProbeResponse, error) {
	return &csi.ProbeResponse{}, nil
}

func (*driver) GetPluginCapabilities(
	context.Context, *csi.GetPluginCapabilitiesRequest,
) (*csi.GetPluginCapabilitiesResponse, error) {
	response := &csi.GetPluginCapabilitiesResponse{}
	for _, kind := range []csi.PluginCapability_Service_Type{
		csi.PluginCapability_Service_CONTROLLER_SERVICE,
		csi.PluginCapability_Service_VOLUME_ACCESSIBILITY_CONSTRAINTS,
	} {
		service := &csi.PluginCapability_Service{Type: kind}
		response.Capabilities = append(response.Capabilities,
			&csi.PluginCapability{Type: &csi.PluginCapability_Service_{Service: service}})
	}
	return response, nil
}

func (*driver) ControllerGetCapabilities(
	context.Context, *csi.ControllerGetCapabilitiesRequest,
) (*csi.ControllerGetCapabilitiesResponse, error) {
	response := &csi.ControllerGetCapabilitiesResponse{}
	for _, kind := range []csi.ControllerServiceCapability_RPC_Type{
		csi.ControllerServiceCapability_RPC_CREATE_DELETE_VOLUME,
		csi.ControllerServiceCapability_RPC_GET_CAPACITY,
		csi.ControllerServiceCapability_RPC_CLONE_VOLUME,
	} {
		rpc := &csi.ControllerServiceCapability_RPC{Type: kind}
		response.Capabilities = append(response.Capabilities,
			&csi.ControllerServiceCapability{Type: &csi.ControllerServiceCapability_Rpc{Rpc: rpc}})
	}
	return response, nil
}

func (d *driver) GetCapacity(
	_ context.Context, request *csi.GetCapacityRequest,
) (*csi.GetCapacityResponse, error) {
	content, err := os.ReadFile(d.freeFile)
	if err != nil {
		return nil, err
	}
	var freeGiB map[string]int64
	if err := json.Unmarshal(content, &freeGiB); err != nil {
		return nil, err
	}

	zone := request.GetAccessibleTopology().GetSegments()[topologyKey]
	free, found := freeGiB[zone]
	if !found {
		return nil, status.Errorf(codes.Unavailable, "zone %s has not reported its disks", zone)
	}
	return &csi.GetCapacityResponse{AvailableCapacity: free << 30}, nil
}

func (d *driver) CreateVolume(
	ctx context.Context, request *csi.CreateVolumeRequest,
) (*csi.CreateVolumeResponse, error) {
	preferred := request.GetAccessibilityRequirements().GetPreferred()
	if len(preferred) == 0 {
		return nil, status.Error(codes.InvalidArgument, "the request names no zone")
	}
	zone := preferred[0].Segments[topologyKey]
	source := request.GetVolumeContentSource()
	if zoneOfSource, found := d.zones.Load(source.GetVolume().GetVolumeId()); found {
		zone = zoneOfSource.(string)
	}
	log.Printf("Creating %s in zone %s.", request.Name, zone)

	if zone == request.Parameters["refuses"] {
		var code codes.Code
		if err := code.UnmarshalJSON([]byte(strconv.Quote(request.Parameters["code"]))); err != nil {
			return nil, err
		}
		return nil, status.Errorf(code, "no volume in zone %s", zone)
	}

	for d.isPaused() {
		if err := ctx.Err(); err != nil {
			return nil, status.FromContextError(err).Err()
		}
		time.Sleep(200 * time.Millisecond)
	}

	// A repeated request gets the same volume.
	stored, _ := d.zones.LoadOrStore(request.Name, zone)
	segments := map[string]string{topologyKey: stored.(string)}
	return &csi.CreateVolumeResponse{Volume: &csi.Volume{
		VolumeId:           request.Name,
		CapacityBytes:      request.GetCapacityRange().GetRequiredBytes(),
		ContentSource:      source,
		AccessibleTopology: []*csi.Topology{{Segments: segments}},
	}}, nil
}

func (d *driver) DeleteVolume(
	_ context.Context, request *csi.DeleteVolumeRequest,
) (*csi.DeleteVolumeResponse, error) {
	d.zones.Delete(request.VolumeId)
	return &csi.DeleteVolumeResponse{}, nil
}

func (d *driver) isPaused() bool {
	_, err := os.Stat(d.pauseFile)
	return err == nil
}
